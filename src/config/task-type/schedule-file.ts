// Prints a schedule as a type file. @see docs/git.md

import { sameData } from "../../core/compare.ts";
import { crontabDriverName } from "../../core/driver/names.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import {
  type Definitions,
  isFromType,
  type ScheduleFile,
  scheduleSourceOf,
  uploadsFolderOf,
} from "../../core/named/applied-type.ts";
import { runsAsUnderCron } from "../../core/schedule/cron-driver.ts";
import { jobScript, startsWithWrapper, unwrapJob } from "../../core/schedule/cron-wrapper.ts";
import { type DefinitionView, toDefinitionView } from "../../core/schedule/view.ts";
import { stemOf, submittedIncludesDirectory } from "../../core/spec/submitted-file.ts";
import { maskTypeDocument } from "../../core/task-type/mask.ts";
import { evalCommand } from "../../core/task-type/shebang.ts";
import type { LoadedType, TypeEntry } from "../../core/task-type/type-entry.ts";
import { loadType } from "./load-type.ts";
import { scheduleTable, type Table, typeText } from "./schedule-table.ts";

type Exported = Definitions["schedules"][number];

interface Cluster extends Definitions {
  /** The types that the nodes use, from any source. */
  readonly entries: readonly Pick<TypeEntry, "name" | "document" | "source" | "configFile">[];
}

type Draft = Omit<ScheduleFile, "file"> & { readonly type: string };

/**
 * A command becomes a type of its own. Any other schedule goes into the file of its type.
 * @throws SCHEDULE_UNKNOWN, TYPE_NOT_FOUND
 */
export function scheduleFile(name: string, cluster: Cluster): ScheduleFile {
  const schedule = cluster.schedules.find((each) => each.name === name);
  if (schedule === undefined)
    throw new BlanketError("SCHEDULE_UNKNOWN", `the schedule ${name} was just removed.`, { name });
  const shell = shellKeys(schedule, cluster);
  const { type, ...draft } = shell
    ? commandDraft(schedule, shell, cluster)
    : typeDraft(schedule, cluster);
  const loaded = loadTypeText(type, draft.toml);
  const warnings = [...draft.warnings, ...warningsAbout(`${type}.toml`, loaded)];
  if (type !== name) warnings.push(`the file must be named ${type}.toml, after its type`);
  if (isFromType(schedule.source) && schedule.source !== scheduleSourceOf(type))
    warnings.push(
      `${name} comes from ${schedule.source}; remove it from that file, and apply both`,
    );
  const notes = draft.omitted
    .map((what) => `# This file lacks ${what}.\n`)
    .filter((note) => !draft.toml.includes(note));
  return { file: `${type}.toml`, ...draft, toml: notes.join("") + draft.toml, warnings };
}

/** Whether the schedule's file has only its own command, and nothing of a stored type. */
export function hasOwnCommand(schedule: Exported, cluster: Cluster): boolean {
  return shellKeys(schedule, cluster) !== undefined;
}

/** A schedule of a submitted file has no `[[schedule]]` table, so the file is printed as it is. */
export function submittedScheduleFile({ task }: Exported, toml: string): ScheduleFile {
  const hasIncludes = task.uploads?.some(({ path }) => path.startsWith(submittedIncludesDirectory));
  const warnings = hasIncludes ? [includesWarning] : [];
  return { file: `${stemOf(task.type)}.toml`, toml, uploads: [], omitted: [], warnings };
}

const includesWarning = "copy the files of files_to_include next to the file";

export function loadTypeText(name: string, toml: string): LoadedType {
  return loadType(name, new TextEncoder().encode(toml));
}

function warningsAbout(file: string, { document, problems }: LoadedType): readonly string[] {
  const invalid = problems.map(
    ({ message }) => `fix this before you apply the file: ${message.replace(/\.$/, "")}`,
  );
  if (document === null || sameData(document, maskTypeDocument(document))) return invalid;
  return [
    ...invalid,
    `${file} seems to contain a password or token; before you commit it, move that to \`blanket secret set\` and the key secrets`,
  ];
}

/** The keys that a command gets from `bash_task`. Undefined if that type does more than run it. */
function shellKeys({ task }: Exported, { entries }: Cluster): Table | undefined {
  if (task.type !== "bash_task" || !task.environment["DEFAULT_COMMAND"]?.trim()) return undefined;
  const document = entries.find(({ name }) => name === task.type)?.document ?? {};
  const {
    description: _summary,
    documentation: _notes,
    command,
    environment = {},
    ...keys
  } = document;
  const runsCommand = String(command).trim() === evalCommand;
  const hasVariables = Object.values(environment as Table).flat().length > 1;
  const hasMore = Object.keys(keys).some((key) => key !== "tags" && key !== "timeout");
  return runsCommand && !hasVariables && !hasMore ? keys : undefined;
}

function commandDraft(schedule: Exported, shell: Table, cluster: Cluster): Draft {
  const type = freeTypeName(schedule.name, cluster);
  const { uploads = [], ...task } = schedule.task;
  const folder = uploadsFolderOf(`${type}.toml`);
  const keys = {
    ...shell,
    ...(task.timeout !== undefined && { timeout: undefined }),
    // Unlike a wildcard, this includes hidden files, and fails if the folder is missing.
    ...(uploads.length > 0 && { files_to_include: [[`${folder}/.`]] }),
  };
  const warning = `the uploads become included files in ${folder}/, which keep no times, private modes, empty directories or links to directories`;
  return {
    type,
    ...commandFile({ ...schedule, task }, keys, cluster),
    uploads,
    warnings: uploads.length > 0 ? [warning] : [],
  };
}

/** Applying the file must not replace another type, or the file of another schedule. */
function freeTypeName(wanted: string, { entries, types, schedules }: Cluster): string {
  const others = schedules.filter(({ name }) => name !== wanted);
  const taken = new Set([...entries, ...types, ...others].map(({ name }) => name));
  let name = wanted;
  for (let count = 2; taken.has(name); count += 1) {
    const suffix = `-${count}`;
    name = wanted.slice(0, limits.typeNameBytesMax - suffix.length) + suffix;
  }
  return name;
}

/** The file for a schedule of `bash_task`. `keys` are further keys of the new type. */
export function commandFile(
  schedule: Exported,
  keys: Table,
  pauses: Pick<Definitions, "pausedSchedules"> = {},
): Pick<ScheduleFile, "toml" | "omitted"> {
  const { task } = schedule;
  const { DEFAULT_COMMAND: command = "", ...others } = task.environment;
  const environment = /\$\{?DEFAULT_COMMAND/.test(command) ? task.environment : others;
  const { table, omitted } = tableOf({ ...schedule, task: { ...task, environment } }, pauses);
  const job = unwrapJob(command);
  const script = job && jobScript(job, others["SHELL"]);
  const toml = typeText({
    ...script,
    command: asTemplate(script?.command ?? command),
    ...keys,
    ...(runsAsUnderCron(schedule) && { driver: crontabDriverName }),
    schedule: [table],
  });
  return { toml: (!script && startsWithWrapper(command) ? wrapperNote : "") + toml, omitted };
}

const wrapperNote = "# Edit the job inside its quotes. Lines after the exec command never run.\n";

export function asTemplate(command: string): string {
  return command.replaceAll("{{", '{{"{{"}}');
}

function tableOf(
  { name, ...definition }: Exported,
  { pausedSchedules = [] }: Pick<Definitions, "pausedSchedules">,
) {
  const { table, omitted } = scheduleTable(definition);
  return {
    table: { name, ...(pausedSchedules.includes(name) && { start_paused: true }), ...table },
    omitted: omitted.map((field) => `the ${field} of ${name}, for which [[schedule]] has no key`),
  };
}

/** It has all schedules of the type, so that each of them gives the same file. */
function typeDraft(schedule: Exported, cluster: Cluster): Draft {
  const { type } = schedule.task;
  const stored = cluster.types.find(({ name }) => name === type)?.toml;
  const entry = cluster.entries.find(({ name }) => name === type);
  const { document } = stored === undefined ? (entry ?? {}) : loadTypeText(type, stored);
  if (!document) {
    const message = `${schedule.name} cannot be printed, because no live node has a readable file of its type ${type}; see \`blanket ls types\`.`;
    throw new BlanketError("TYPE_NOT_FOUND", message, { type });
  }
  const all = cluster.schedules.filter((each) => each === schedule || belongsIn(type, each));
  const written = all.map((each) => tableOf(each, cluster));
  const kept = stored && extended(type, stored, all, cluster);
  const others = all.filter((each) => each !== schedule).map(({ name }) => name);
  const gone = tableNames(type, document).filter((name) => all.every((each) => each.name !== name));
  const warnings = [
    others.length > 0 && `the file also has the other schedules of ${type}: ${others.join(", ")}`,
    gone.length > 0 &&
      `the file leaves out the tables that are not schedules of ${type} now: ${gone.join(", ")}`,
    !kept && `the file is written anew, without the comments of ${type}`,
    entry !== undefined &&
      entry.source !== "cluster" &&
      `${entry.configFile} takes precedence over the applied type, except for its schedules`,
    "files_to_include" in document && includesWarning,
  ];
  return {
    type,
    toml: kept ?? typeText({ ...document, schedule: written.map(({ table }) => table) }),
    uploads: [],
    omitted: written.flatMap(({ omitted }) => omitted),
    warnings: warnings.filter((warning) => warning !== false),
  };
}

function belongsIn(type: string, { task, source, account }: Exported): boolean {
  if (task.type !== type || account !== undefined) return false;
  // Each command has a file of its own.
  return source === scheduleSourceOf(type) || (source === null && type !== "bash_task");
}

function tableNames(type: string, { schedule }: Table): readonly string[] {
  return Array.isArray(schedule) ? schedule.map(({ name = type }: { name?: string }) => name) : [];
}

/** The stored text with the missing tables appended. Undefined if its own tables are outdated. */
function extended(
  type: string,
  text: string,
  all: readonly Exported[],
  cluster: Cluster,
): string | undefined {
  const before = loadTypeText(type, text);
  const names = tableNames(type, before.document ?? {});
  const added = all
    .filter(({ name }) => !names.includes(name))
    .map((each) => tableOf(each, cluster).table);
  const tail = added.length === 0 ? "" : `\n${typeText({ schedule: added })}`;
  // A single table may lack a name, but each of several needs one.
  const named = text.replace(/^\[\[schedule\]\].*\n/m, `$&name = "${type}"\n`);
  const wanted = Object.fromEntries(all.map((each) => [each.name, keysOf(each)]));
  return [text + tail, named + tail].find((candidate) => {
    const { schedules = [] } = loadTypeText(type, candidate).type ?? {};
    const found = schedules.map(({ name, definition }) => [
      name,
      keysOf(toDefinitionView(definition)),
    ]);
    return sameData(Object.fromEntries(found), wanted);
  });
}

function keysOf(definition: DefinitionView): Table {
  return scheduleTable(definition).table;
}
