import type { NewTask } from "../../client/submit.ts";
import { BlanketError } from "../../core/errors.ts";
import { submitAndReport, reportFlags, withLastResolved } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable, type GivenFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { refuseFlags, usage } from "../flags/read-flag.ts";
import { argumentsOf, type Word } from "../flags/read-words.ts";
import { newTaskFlags, readNewTask } from "../flags/task-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { groupFlags, readGroupFields } from "../groups/flags.ts";
import { type LocalJobScript, takeJobScript } from "../job-script/words.ts";
import { submitLines } from "../task-list/submit-lines.ts";
import { explainType, isStoredType, namesFile, sendIfFile } from "../type-file/word.ts";

const submitFlags = {
  type: {
    kind: "text",
    char: "t",
    value: "TYPE",
    summary:
      "Task type, as an alternative to the TYPE argument. Beside that argument, -t means --tags.",
  },
  tags: {
    kind: "texts",
    value: "TAGS",
    summary: "Comma-separated tags that a worker must have, in addition to the type's tags.",
  },
  here: {
    kind: "switch",
    summary:
      "With -d, run the task or each step in this directory, with this environment, which is stored encrypted.",
  },
  detach: {
    kind: "switch",
    char: "d",
    summary: "With --here, queue the task, as `run --here -d` does.",
  },
  ...newTaskFlags,
  ...groupFlags,
  from: {
    kind: "text",
    value: "FILE",
    summary:
      "Submit many tasks from a file of JSON objects, one per line or in an array; - reads stdin.",
  },
  "dry-run": {
    kind: "switch",
    summary: "Check the task, print its command or its steps and items, and submit nothing.",
  },
  ...reportFlags,
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class Submit extends Command {
  static override summary = "Submit a task from a type, a file or a job script.";
  static override description = [
    "A task type is a TOML file with a command, or with the steps of a workflow. See docs/task-types.md.",
    "A path such as ./flow.toml runs that file with its included files, and stores no type. After an edit, `blanket retry RUN -f flow.toml` repeats only what changed.",
    "A script with #SBATCH, #PBS or #$ lines runs as under sbatch: a copy of it, in this directory and with this environment. With -f, it runs in a directory of its own. Flags override its lines. Its arguments follow its name, after -- if one starts with a dash. See docs/job-scripts.md.",
    "--array, --matrix, --each and --on-every-node submit an array: one id for a group of tasks, called members, with one member for each item. Members see $BLANKET_ITEM and $BLANKET_INDEX. See docs/arrays.md.",
    "--nodes N --gang starts one member on each of N nodes together. Members see $BLANKET_RANK, $BLANKET_SIZE and $BLANKET_HOSTS. See docs/gangs.md.",
    "With --from, TYPE and the flags set defaults for every line. See docs/rest.md for the fields of a task. Lines are submitted in batches as they arrive. A rejected task is reported with its line and does not stop the others. You cannot combine --from with --key, --file, --stdin, --each, --here, --dry-run, --wait, --follow or --get.",
    '    seq 1000 | sed \'s/.*/{"environment": {"FRAME": &}}/\' | blanket submit render --from - -q | blanket wait -',
  ].join("\n\n");
  static override examples = [
    "blanket submit ./flow.toml --follow",
    "blanket submit ./job.sh --timeout 2h",
    "blanket submit bash_task -e DEFAULT_COMMAND='make test'",
    "blanket submit python_hello -f data.csv:input/data.csv --wait",
    "blanket submit train -t gpu -e EPOCHS=3",
    "blanket submit backup --key backup-2026-11-24 --in 10m",
    "blanket submit render --array 1-1000 --max-parallel 20",
    "blanket submit train --matrix LR=0.1,0.01 --matrix SEED=1,2,3",
    "blanket submit report --each customers.csv --after import",
    "blanket submit bash_task --from tasks.jsonl",
    `blanket submit -t python_hello -e '{"frogs": 5, "CATS": 2}'`,
  ];
  static override args = {
    type: wordArgument({
      description: "A type from `blanket ls types`, or a file such as ./flow.toml or ./job.sh.",
    }),
  };
  static override flags = oclifFlags(submitFlags);
  static override usualFlags = {
    Input: ["file", "env"],
    Placement: ["tags", "gpus", "memory"],
    Arrays: ["array", "matrix", "each"],
    Result: ["name", "timeout", "wait", "follow", "get"],
  };

  private script: LocalJobScript | undefined;

  /** Beside the TYPE argument, `-t` means tags, as it does for `run`. */
  protected override interpret(all: readonly Word[]): readonly Word[] {
    const { script, words } = takeJobScript(all);
    this.script = script;
    const [type, surplus] = argumentsOf(words);
    if (surplus !== undefined && words.some(({ kind }) => kind === "end")) {
      throw new BlanketError(
        "COMMAND_INVALID",
        "`blanket submit` takes a task type; to run a command, use `blanket run -- COMMAND`.",
      );
    }
    const given = new Set(words.map((word) => word.kind === "flag" && word.flag.name));
    if (given.has("detach") && !given.has("here"))
      throw usage("-d is only for --here; leave it out, because tasks run in the background.");
    return words.map((word) =>
      type !== undefined && word.kind === "flag" && word.typed === "-t" && word.value !== type
        ? { ...word, flag: { name: "tags", value: submitFlags.tags.value } }
        : word,
    );
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Submit);

    // `run --here` stands in for a local command, which a workflow cannot do.
    if (!flags.detach)
      refuseFlags(
        flags,
        ["here"],
        "needs -d, because `submit` only queues; to watch the output, also add --follow",
      );
    const { from } = flags;
    const type = typeOf(args.type, flags.type);
    if (this.script && from === undefined && (await isMeant(this.script, flags))) {
      const { submitJobScript } = await import("../job-script/submit.ts");
      return submitJobScript(connect(flags), this.script, flags);
    }
    const fields = { ...readNewTask(flags), ...readGroupFields(flags) };
    if (fields.array !== undefined)
      (await import("../groups/habits.ts")).checkHabits(fields, flags);
    if (from !== undefined) {
      refuseForMany(flags);
      const client = connect(flags);
      if (type !== undefined && (await namesFile(client, type)))
        throw usage(`--from needs a stored type; to run ${type} for many items, use --each.`);
      const defaults = await withLastResolved(client, {
        ...fields,
        ...(type === undefined ? {} : { type }),
      });
      const { quiet, json } = flags;
      return submitLines(client, { from, defaults, quiet, json });
    }
    if (type === undefined) throw noType();
    await submitOne({ type, ...fields }, flags);
  }
}

/** A stored type keeps its name, but it takes no arguments. */
async function isMeant({ path, rest }: LocalJobScript, flags: GivenFlags<typeof submitFlags>) {
  return rest.length > 0 || !(await isStoredType(connect(flags), path));
}

async function submitOne(given: NewTask, flags: GivenFlags<typeof submitFlags>): Promise<void> {
  const client = connect(flags);
  const file = await sendIfFile(client, given.type);
  let task = { ...given, ...file?.fields };
  if (flags.here) {
    const { hereFields } = await import("../type-file/here.ts");
    task = { ...(await hereFields(client, given, file)), ...task };
  }
  const act = flags["dry-run"]
    ? (await import("../groups/preview.ts")).previewAndReport
    : submitAndReport;
  // The flag `here` would attach the caller to the task.
  const { here: _here, ...others } = flags;
  const typeDocument = file?.source.document;
  await act(client, task, { ...others, typeDocument }).catch(explainType(given.type, file));
}

function typeOf(argument: string | undefined, flag: string | undefined): string | undefined {
  if (argument !== undefined && flag !== undefined && argument !== flag) {
    throw new BlanketError(
      "COMMAND_INVALID",
      `${argument} and --type ${flag} are different task types; pass only one, or use --tags for tags.`,
    );
  }
  return argument ?? flag;
}

function noType(): BlanketError {
  return new BlanketError(
    "COMMAND_INVALID",
    "missing task type, as in `blanket submit bash_task` or `blanket submit ./flow.toml`; run `blanket ls types` to list them.",
  );
}

function refuseForMany(flags: GivenFlags<typeof submitFlags>): void {
  refuseFlags(
    flags,
    ["key", "file", "stdin", "each", "dry-run", "here"],
    "applies to a single task and cannot be used with --from",
  );
  refuseFlags(
    flags,
    ["wait", "follow", "get", "exclude", "exit-code"],
    "cannot be used with --from; to wait for many tasks, run `blanket submit --from - -q | blanket wait -`",
  );
}
