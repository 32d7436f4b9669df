import { string } from "@oclif/core/args";

import { timetable } from "../../calendar/calendar.ts";
import type { ScheduleTask } from "../../client/schedules.ts";
import { withUploads } from "../actions/with-uploads.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable, type GivenFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { usage } from "../flags/read-flag.ts";
import { newTaskFlags, readNewTask } from "../flags/task-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { readGang } from "../groups/flags.ts";
import { hereFields } from "../type-file/here.ts";
import { hasTypeExtension } from "../type-file/names.ts";
import { explainType, sendIfFile } from "../type-file/word.ts";
import {
  commandTask,
  explainTaskFlag,
  readWhen,
  splitCommand,
  whenSummary,
  withoutOneTimeFlags,
  splitFile,
} from "./arguments.ts";
import { policyFlags, readPolicies } from "./policy-flags.ts";
import { quietFlag, reportSaved } from "./report.ts";
import { readZone, zoneFlag } from "./zone.ts";

const addFlags = {
  ...zoneFlag,
  ...policyFlags,
  replace: { kind: "switch", summary: "Replace a different schedule that has this name." },
  type: { kind: "text", value: "TYPE", summary: "Run a task of this type, instead of a command." },
  tags: {
    kind: "texts",
    char: "t",
    value: "TAGS",
    summary:
      "Comma-separated tags that a worker must have. With neither a command nor --type, -t is the type, as in `submit`.",
  },
  here: {
    kind: "switch",
    summary: "Run in this directory, with your current environment, which is stored encrypted.",
  },
  ...withoutOneTimeFlags(newTaskFlags),
  ...quietFlag,
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class ScheduleAdd extends Command {
  static override summary = "Create a schedule.";
  static override description = [
    "Each tick submits a task, called a run: the command after --, a file as for `submit ./flow.toml`, or a task of the type --type. Files and stdin are uploaded now, and every run gets its own copy. A run sees $BLANKET_SCHEDULE and $BLANKET_SCHEDULED_AT.",
    "Adding the same schedule again changes nothing. If a different one has the name, the command exits with code 5 unless you pass --replace. See docs/schedules.md.",
  ].join("\n\n");
  static override usage = "schedule add NAME WHEN FILE|--type TYPE|-- COMMAND…";
  static override examples = [
    'blanket schedule add ping "@every 30s" -- curl -fsS localhost:9000/health',
    'blanket schedule add backup "30 2 * * *" --tz Europe/Berlin --type backup -e TARGET=/srv',
    "blanket schedule add report @daily ./report.toml",
    "blanket schedule add tidy @daily --on-every-node -f tidy.sh -- ./tidy.sh",
    "blanket schedule add board @always -- tensorboard --logdir /srv/runs",
  ];
  static override args = {
    name: wordArgument({ required: true, description: "A name of letters, digits and _ . -." }),
    when: wordArgument({ required: true, description: whenSummary }),
    // Only the words before -- are parsed, so this receives those that are misplaced.
    command: string({
      multiple: true,
      ignoreStdin: true,
      description: "The command and its arguments, after --, as for `blanket run`.",
    }),
  };
  static override flags = oclifFlags(addFlags);
  static override usualFlags = {
    Timing: ["tz", "overlap", "catch-up"],
    Task: ["title", "type", "tags", "file", "env", "cwd", "timeout", "retries"],
    Alerts: ["notify"],
  };

  private async readLine() {
    const { own, command } = splitCommand(this.argv);
    const hasTask = command !== undefined || own.some((word) => /^--type(?:=|$)/.test(word));
    const parse = (argv: string[]) => this.parse(ScheduleAdd, argv).catch(explainTaskFlag);
    const parsed = await parse(own);
    const { args, flags } =
      hasTask || parsed.args.command?.some(hasTypeExtension)
        ? parsed
        : await parse(own.map((word) => (word === "-t" ? "--type" : word)));
    const { words, type } = splitFile([args.when, ...(args.command ?? [])], flags.type);
    const [first, ...rest] = words;
    if (first === undefined)
      throw usage(`missing when to run ${type}; put a time such as @daily before it.`);
    const when = readWhen(first, rest);
    return { args, flags, when, type, command };
  }

  async run(): Promise<void> {
    const { args, flags, when, type, command } = await this.readLine();
    const timezone = readZone(flags.tz, when);
    // Rejects a bad expression before anything is uploaded.
    timetable({ when, timezone, seed: args.name, anchor: 0 });
    const policies = readPolicies(flags, timezone);
    const gang = readGang(flags);
    const fields = { ...readNewTask(flags), ...(gang !== undefined && { gang }) };
    const given = { type, environment: fields.environment };
    const task = { ...fields, ...(command === undefined ? given : commandTask(command, given)) };
    if (task.type === undefined) {
      throw usage(
        "missing what to run; pass --type TYPE, a file such as ./flow.toml, or a command after --.",
      );
    }
    // Despite its type, oclif leaves a switch undefined if it is absent.
    const replace = (flags as GivenFlags<typeof addFlags>).replace === true;
    const client = connect(flags);
    const file = await sendIfFile(client, type);
    const { cwd, sealedEnvironment } = flags.here
      ? await hereFields(client, { ...fields, type: task.type }, file)
      : {};
    const schedule = {
      when,
      timezone,
      ...policies,
      task: { cwd, sealedEnvironment, ...task, ...file?.fields } as ScheduleTask,
    };
    const saved = await withUploads(flags, (files, options) =>
      client.setSchedule(args.name, schedule, { ...options, files, replace }),
    ).catch(explainType(type, file));
    await reportSaved(saved, flags);
  }
}
