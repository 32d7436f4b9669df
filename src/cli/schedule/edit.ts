import { canonicalZone } from "../../calendar/calendar.ts";
import type { Upload } from "../../client/blobs.ts";
import type { Client } from "../../client/client.ts";
import type { SavedSchedule, ScheduleEdit as Edit } from "../../client/schedules.ts";
import type { NewTask } from "../../client/submit.ts";
import { withLocalScript } from "../../client/uploads/requests.ts";
import { withoutSlashes } from "../../client/uploads/upload-word.ts";
import { sameData } from "../../core/compare.ts";
import { scheduleSourceOf } from "../../core/named/applied-type.ts";
import { unwrapJob, wrapJob, startsWithWrapper } from "../../core/schedule/cron-wrapper.ts";
import type { ScheduleView } from "../../core/schedule/view.ts";
import { dataUseText, mergeData, parseDataUses } from "../../core/spec/data-use.ts";
import { isFilePart } from "../../core/spec/submitted-file.ts";
import { isMasked } from "../../core/task-type/mask.ts";
import { withUploads } from "../actions/with-uploads.ts";
import { Command } from "../command.ts";
import { editFlags as taskEditFlags, readChanges } from "../commands/edit.ts";
import { connect } from "../connect/connect.ts";
import type { FlagTable, GivenFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag, refuseFlags, usage } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { readGang } from "../groups/flags.ts";
import { say } from "../terminal/terminal.ts";
import { explainType, replacementIn, sendIfFile } from "../type-file/word.ts";
import {
  commandTask,
  explainTaskFlag,
  readWhen,
  scheduleArgument,
  splitCommand,
  whenSummary,
  withoutOneTimeFlags,
  splitFile,
} from "./arguments.ts";
import { findSchedule } from "./find.ts";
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
  "notify-default": {
    kind: "switch",
    summary: "Remove the schedule's own alerts, so that its type's or the default channels apply.",
  },
  ...quietFlag,
} as const satisfies FlagTable;

type Flags = GivenFlags<typeof editFlags>;

export class ScheduleEdit extends Command {
  static override summary = "Change a schedule.";
  static override description = [
    "Changes only what you pass, for the runs that do not exist yet. Words after -- replace the command; to replace a type with them, add --type bash_task. A file such as ./flow.toml replaces the type or the earlier file. A new time applies from now on, and makes no past tick due.",
    "To clear --title, --start, --end, --nodes, --keep-runs, --name or --cwd, pass an empty value. --nodes '' also undoes --on-every-node and --gang.",
  ].join("\n\n");
  static override usage = "schedule edit SCHEDULE [WHEN] [FILE|-- COMMAND…]";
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
    Task: ["title", "tags", "file", "env", "cwd", "timeout", "retries"],
    Alerts: ["notify", "notify-default"],
  };

  async run(): Promise<void> {
    const { own, command } = splitCommand(this.argv);
    const { args, flags } = await this.parse(ScheduleEdit, own).catch(explainTaskFlag);
    const { words, type } = splitFile([flags.when ?? [], args.when ?? []].flat(), flags.type);
    const [first, ...rest] = words;
    const when = first === undefined ? {} : { when: readWhen(first, rest) };
    const zone = flags.tz === undefined ? {} : { timezone: canonicalZone(flags.tz) };
    const client = connect(flags);
    const before = await findSchedule(client, args.schedule);
    if (command !== undefined && type === undefined) assertLosesNoType(before);
    const policies = readPolicies(flags, zone.timezone ?? before.timezone);
    const implied = impliedAlerts(before, flags);
    const { file, words: uploaded } = await sendFile(client, before, type, flags);
    const changes = {
      ...taskChanges(before, { ...flags, ...implied, type: file?.fields.type ?? type }, command),
      ...gangChange(before, flags),
      ...alertsReset(flags),
      ...(await newJobScript(before, flags, command)),
    };
    const old = keptUploads(before, flags);
    const hasNewType = (file ?? type ?? command) !== undefined;
    const kept = [
      ...(file?.fields.uploads ?? []),
      ...old.filter((upload) => !(hasNewType && isFilePart(upload))),
    ];
    const saved = await withUploads({ ...flags, file: uploaded }, (files, options) => {
      const hasFiles = files.length > 0 || !sameData(kept, before.task.uploads ?? []);
      const task = { ...changes, ...(hasFiles && { uploads: kept }) };
      const edit = { ...when, ...zone, ...policies, ...(isEmpty(task) ? {} : { task }) };
      if (isEmpty(edit)) throw usage("nothing to change; see `blanket schedule edit --help`.");
      return client.editSchedule(before.name, edit as Edit, { ...options, files });
    }).catch(explainType(type, file));
    sayEffects(saved);
    await reportSaved(saved, flags);
  }
}

async function sendFile(
  client: Client,
  { task }: ScheduleView,
  type: string | undefined,
  flags: Flags,
) {
  if (type !== undefined) return { file: await sendIfFile(client, type), words: flags.file };
  return replacementIn(client, { type: task.type, files: task.uploads ?? [] }, flags.file);
}

/** The node reads its directives, or refuses the edit if it has read others before. */
async function newJobScript({ task }: ScheduleView, flags: Flags, command: string | undefined) {
  const environment = command === undefined ? task.environment : { DEFAULT_COMMAND: command };
  if (command === undefined && flags.file === undefined) return {};
  const cwd = flags.cwd ?? task.cwd;
  const asked: NewTask = { type: flags.type ?? task.type, environment, ...(cwd && { cwd }) };
  const { jobScript } = await withLocalScript(asked, flags.file);
  return jobScript === undefined ? {} : { jobScript };
}

function sayEffects(saved: SavedSchedule): void {
  if (saved.source !== null && saved.result === "changed") {
    say(`blanket: warning: it comes from ${saved.source}; applying that again undoes this edit.`);
  }
}

/** A command replaces the whole type. @throws COMMAND_INVALID */
function assertLosesNoType({ task: { type }, source }: ScheduleView): void {
  if (type === "bash_task") return;
  const advice =
    source === scheduleSourceOf(type)
      ? `change the command in ${type}.toml and apply that file`
      : "change the command in the type";
  throw usage(
    `a new command would run without the directory, shell, variables and other settings of the type ${type}; ${advice}, or add --type bash_task to drop them.`,
  );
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
    ...dataChange(task.data, others.data),
    ...(notify && { notify: { on, overdue: null, afterFailures: null, ...notify } }),
  };
  const { type } = flags;
  const { environment } = changes;
  if (command !== undefined)
    return { ...changes, ...commandTask(inWrapper(task, command), { type, environment }) };
  if (type === undefined) return changes;
  if (task.type !== "bash_task" || type === task.type) return { ...changes, type };
  return { ...changes, type, environment: { DEFAULT_COMMAND: null, ...environment } };
}

/** As for a task, `--data` replaces by path. A merge patch would replace the whole list. */
function dataChange(before: readonly string[] | undefined, given?: readonly string[] | null) {
  if (!before || !given) return {};
  return { data: mergeData(parseDataUses(before), parseDataUses(given)).data?.map(dataUseText) };
}

/** If `toEditableTask` keeps an imported job's wrapper, a plain command would replace it. */
function inWrapper({ environment }: ScheduleView["task"], command: string): string {
  const job = unwrapJob(environment["DEFAULT_COMMAND"]);
  if (job === undefined || startsWithWrapper(command)) return command;
  // An older node masks the password of a URL in it.
  if (isMasked(job.input ?? ""))
    throw usage(
      "its input has a hidden password, which a new command would lose; import the job again.",
    );
  return wrapJob({ ...job, command });
}

const ruleFlags = ["notify-on", "notify-overdue", "notify-after-failures"] as const;

/** Without `--notify`, a new rule starts from the channels and events in effect. */
function impliedAlerts({ alerts, task }: ScheduleView, flags: Flags) {
  if (flags.notify || ruleFlags.every((name) => flags[name] === undefined)) return undefined;
  const rule = alerts ?? task.notify;
  if (!rule?.to?.length) return undefined;
  const events = rule.on.filter((event) => event !== "overdue");
  return { notify: [...rule.to], "notify-on": flags["notify-on"] ?? events };
}

function alertsReset(flags: Flags): object {
  if (!flags["notify-default"]) return {};
  refuseFlags(flags, ["notify", ...ruleFlags], "cannot be combined with --notify-default");
  return { notify: null };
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
