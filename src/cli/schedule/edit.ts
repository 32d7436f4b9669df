import { canonicalZone } from "../../calendar/calendar.ts";
import type { Upload } from "../../client/blobs.ts";
import type { ScheduleEdit as Edit } from "../../client/schedules.ts";
import { withoutSlashes } from "../../client/uploads/upload-word.ts";
import { isAlways } from "../../core/schedule/schedule.ts";
import type { ScheduleView } from "../../core/schedule/view.ts";
import { isFinal } from "../../core/task/state.ts";
import { withUploads } from "../actions/with-uploads.ts";
import { Command } from "../command.ts";
import { editFlags as taskEditFlags, readChanges } from "../commands/edit.ts";
import { connect } from "../connect/connect.ts";
import type { FlagTable, GivenFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag, usage } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { readGang } from "../groups/flags.ts";
import { say } from "../terminal/terminal.ts";
import {
  commandTask,
  explainTaskFlag,
  readWhen,
  scheduleArgument,
  splitCommand,
  whenSummary,
  withoutOneTimeFlags,
} from "./arguments.ts";
import { policyFlags, readPolicies } from "./policy-flags.ts";
import { quietFlag, reportSaved } from "./report.ts";

const editFlags = {
  when: { kind: "text", value: "WHEN", summary: "An alternative to the WHEN argument." },
  tz: { kind: "text", value: "ZONE", summary: "Time zone, such as Europe/Berlin." },
  ...policyFlags,
  type: { kind: "text", value: "TYPE", summary: "Run a task of this type." },
  ...withoutOneTimeFlags(taskEditFlags),
  tags: {
    kind: "texts",
    value: "TAGS",
    summary: "Replace the tags that a worker must have in addition to the type's; '' removes them.",
  },
  ...quietFlag,
} as const satisfies FlagTable;

type Flags = GivenFlags<typeof editFlags>;

export class ScheduleEdit extends Command {
  static override summary = "Change a schedule.";
  static override description = [
    "Changes only what you pass, for the runs that do not exist yet. Words after -- replace the command. A new time applies from now on, and makes no past tick due.",
    "To clear --start, --end, --nodes, --name or --cwd, pass an empty value. --nodes '' also undoes --on-every-node and --gang.",
  ].join("\n\n");
  static override usage = "schedule edit SCHEDULE [WHEN] [-- COMMAND…]";
  static override examples = [
    'blanket schedule edit backup "0 14 * * *"',
    "blanket schedule edit backup --overlap queue -e TARGET=/home --end ''",
    "blanket schedule edit ping -- curl -fsS localhost:9001/health",
  ];
  static override args = {
    schedule: scheduleArgument,
    when: wordArgument({ multiple: true, description: whenSummary }),
  };
  static override flags = oclifFlags(editFlags);
  static override usualFlags = {
    Timing: ["when", "tz", "overlap", "catch-up"],
    Task: ["tags", "file", "env", "cwd", "timeout", "retries"],
    Alerts: ["notify"],
  };

  async run(): Promise<void> {
    const { own, command } = splitCommand(this.argv);
    const { args, flags } = await this.parse(ScheduleEdit, own).catch(explainTaskFlag);
    const [first, ...rest] = [flags.when ?? [], args.when ?? []].flat();
    const when = first === undefined ? {} : { when: readWhen(first, rest) };
    const zone = flags.tz === undefined ? {} : { timezone: canonicalZone(flags.tz) };
    const client = connect(flags);
    const before = await client.schedule(args.schedule);
    const policies = readPolicies(flags, zone.timezone ?? before.timezone);
    const changes = { ...taskChanges(before, flags, command), ...gangChange(before, flags) };
    const kept = keptUploads(before, flags);
    const saved = await withUploads(flags, (files, options) => {
      const hasFiles = files.length > 0 || flags["rm-file"] !== undefined;
      const task = { ...changes, ...(hasFiles && { uploads: kept }) };
      const edit = { ...when, ...zone, ...policies, ...(isEmpty(task) ? {} : { task }) };
      if (isEmpty(edit)) throw usage("nothing to change; see `blanket schedule edit --help`.");
      return client.editSchedule(before.name, edit as Edit, { ...options, files });
    });
    if (saved.source !== null && saved.result === "changed") {
      say(`blanket: warning: it comes from ${saved.source}; applying that again undoes this edit.`);
    }
    const isRunning = saved.recentRuns.some(({ state }) => !isFinal(state));
    if (isAlways(saved) && saved.result === "changed" && isRunning && !saved.paused) {
      const restart = `blanket cancel all --schedule ${saved.name}`;
      say(`Its current runs do not change. To restart them: ${restart}`);
    }
    await reportSaved(saved, flags);
  }
}

function isEmpty(fields: object): boolean {
  return Object.keys(fields).length === 0;
}

function taskChanges({ task }: ScheduleView, flags: Flags, command: string | undefined): object {
  const { files: _removed, notify, ...others } = readChanges(flags);
  // As for a task, the flags replace the whole rule. A merge patch would keep parts of the old one.
  // Only an import sets `output` unasked, so the user may not know to repeat it.
  const on = task.notify?.on.includes("output")
    ? task.notify.on.filter((event) => event !== "overdue")
    : null;
  const changes = {
    ...others,
    ...(notify && { notify: { on, overdue: null, afterFailures: null, ...notify } }),
  };
  const { type } = flags;
  const { environment } = changes;
  if (command !== undefined) return { ...changes, ...commandTask(command, { type, environment }) };
  if (type === undefined) return changes;
  if (task.type !== "bash_task" || type === task.type) return { ...changes, type };
  return { ...changes, type, environment: { DEFAULT_COMMAND: null, ...environment } };
}

function gangChange({ task }: ScheduleView, flags: Flags): object {
  const gang = readGang(flags);
  if (gang !== undefined) return { gang };
  if (task.gang === undefined || flags.nodes === undefined) return {};
  if (flags.nodes === "") return { gang: null };
  throw usage("its task is a gang; add --gang to resize it, or first pass --nodes '' to undo it.");
}

function keptUploads({ name, task: { uploads = [] } }: ScheduleView, flags: Flags): Upload[] {
  const removed = (flags["rm-file"] ?? []).map(withoutSlashes);
  const unknown = removed.find((gone) => !uploads.some(({ path }) => path === gone));
  if (unknown === undefined) return uploads.filter(({ path }) => !removed.includes(path));
  throw invalidFlag("--rm-file", unknown, `\`blanket schedule show ${name}\` lists its files`);
}
