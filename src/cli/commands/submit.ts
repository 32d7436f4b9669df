import { Command } from "@oclif/core/command";

import { BlanketError } from "../../core/errors.ts";
import { submitLines } from "../actions/submit-lines.ts";
import { submitAndReport, tellFlags } from "../actions/submit.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable, type GivenFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { readList, refuseFlags } from "../flags/read-flag.ts";
import {
  readPriority,
  readStart,
  readUpload,
  readVariables,
  startFlags,
} from "../flags/task-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";

const submitFlags = {
  type: { kind: "text", char: "t", value: "TYPE", summary: "In place of the argument." },
  env: {
    kind: "texts",
    char: "e",
    value: "NAME=VALUE",
    summary:
      "A variable; repeatable. NAME alone takes the value that it has here; {…} is JSON, as the original Blanket has it.",
  },
  file: {
    kind: "texts",
    char: "f",
    value: "PATH[:DEST]",
    summary:
      "A file for the task's directory; repeatable. Without DEST it is placed under its own name.",
  },
  key: {
    kind: "text",
    value: "KEY",
    summary:
      "Submitting again under the same key finds the first task; only then the command repeats by itself what may have been lost on the way.",
  },
  tags: {
    kind: "text",
    value: "TAGS",
    summary: "Tags that a worker must have, beside the type's.",
  },
  priority: { kind: "text", value: "N", summary: "Higher runs first.", fallback: "0" },
  ...startFlags,
  from: {
    kind: "text",
    value: "FILE",
    summary: "Many tasks: one JSON object a line, of a file or - for stdin.",
  },
  ...tellFlags,
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class Submit extends Command {
  static override summary = "Submit a task, and say what became of it.";
  static override description = [
    "With --from, the type and the other flags stand for what a line does not say itself; docs/rest.md#submit-a-task has the fields. Lines are submitted together as they come, some thousands a second. One that is refused is reported with its place and does not hold up the others; --key, --file, --wait and --follow are for one task.",
    '    seq 1000 | sed \'s/.*/{"environment": {"FRAME": &}}/\' | blanket submit render --from - -q | blanket wait -',
  ].join("\n\n");
  static override examples = [
    "blanket submit bash_task -e DEFAULT_COMMAND='make test'",
    "blanket submit python_hello -f data.csv:input/data.csv --wait",
    "blanket submit backup --key backup-2026-11-24 --in 10m",
    "blanket submit bash_task --from tasks.jsonl",
    `blanket submit -t python_hello -e '{"frogs": 5, "CATS": 2}'`,
  ];
  static override args = {
    type: wordArgument({ description: "A task type; `blanket ls types` lists them." }),
  };
  static override flags = oclifFlags(submitFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Submit);
    const notBefore = readStart(flags.in, flags.at, Date.now());
    const { key, tags, priority, from } = flags;
    const type = typeOf(args.type, flags.type);
    const fields = {
      environment: readVariables(flags.env ?? [], process.env),
      ...(key === undefined ? {} : { key }),
      ...(tags === undefined ? {} : { tags: readList(tags) }),
      ...(priority === undefined ? {} : { priority: readPriority(priority) }),
      ...(notBefore === undefined ? {} : { notBefore }),
    };
    if (from !== undefined) {
      refuseForMany(flags);
      const defaults = { ...fields, ...(type === undefined ? {} : { type }) };
      const { quiet, json } = flags;
      return submitLines(connect(flags), { from, defaults, quiet, json });
    }
    if (type === undefined) throw noType();
    const files = (flags.file ?? []).map(readUpload);
    await submitAndReport(connect(flags), { type, ...fields }, files, flags);
  }
}

function typeOf(argument: string | undefined, flag: string | undefined): string | undefined {
  if (argument !== undefined && flag !== undefined && argument !== flag) {
    throw new BlanketError(
      "COMMAND_INVALID",
      `${argument} and -t ${flag} both name a type; give one.`,
    );
  }
  return argument ?? flag;
}

function noType(): BlanketError {
  return new BlanketError(
    "COMMAND_INVALID",
    "name a task type, such as `blanket submit bash_task`; `blanket ls types` lists all.",
  );
}

/** What is about one task can't be said of many. */
function refuseForMany(flags: GivenFlags<typeof submitFlags>): void {
  refuseFlags(
    flags,
    ["key", "file", "wait", "follow", "exit-code"],
    "is for one task; leave it out beside --from. `blanket submit --from - -q | blanket wait -` waits for all",
  );
}
