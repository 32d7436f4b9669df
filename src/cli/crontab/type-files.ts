// `schedule import --to DIR`.

import { join } from "node:path";

import { asTemplate, commandFile, loadTypeText } from "../../config/task-type/schedule-file.ts";
import { notifyTableOf } from "../../config/task-type/schedule-table.ts";
import { parseSchedule } from "../../contract/rest/schedule.ts";
import { sameData } from "../../core/compare.ts";
import { assert } from "../../core/errors.ts";
import { toDefinitionView } from "../../core/schedule/view.ts";
import type { TypeSchedule } from "../../core/task-type/task-type.ts";
import { saveTypeFile } from "../apply/save-files.ts";
import { type Existing, type ImportOptions, scheduleOf } from "./crontab-schedules.ts";
import type { SaveEntry } from "./import-entries.ts";
import type { NamedEntry } from "./name-entries.ts";
import type { Target } from "./plan-import.ts";

const editsNote =
  "the file has this line and its schedule's alerts, but no other edit of that schedule; to keep those, use `blanket schedule show NAME --to DIR` instead.";

export function saveAsTypeFile(
  directory: string,
  { existing }: Target,
  options: ImportOptions,
): SaveEntry {
  return async (named) => {
    const { name } = named;
    const current = existing.find((one) => one.name === name);
    const { text, wrapped } = typeFileOf(named, { ...options, ...named.settings }, current);
    const isSame = (before: string) =>
      [text, wrapped].some((each) => sameData(jobIn(name, before), jobIn(name, each)));
    const result = await saveTypeFile(join(directory, `${name}.toml`), text, isSame);
    const warnings = current?.source === null ? [editsNote] : [];
    return { result, warnings, ...(current && { task: current.task }) };
  };
}

/** `wrapped` has the command inside its wrapper, as the file of an earlier import may. */
function typeFileOf({ name, entry }: NamedEntry, options: ImportOptions, current?: Existing) {
  const parsed = parseSchedule(scheduleOf(entry, options));
  const view = toDefinitionView({ ...parsed.definition, task: { ...parsed.task, files: [] } });
  // In the type, these also hold for `blanket submit`.
  const { onLost, notify, ...task } = view.task;
  const keys = {
    description: `Imported from ${options.origin}`,
    on_lost: onLost,
    notify: notify && notifyTableOf(notify),
  };
  const kept = notify ? undefined : current?.task.notify;
  const schedule = { ...view, name, task: { ...task, ...(kept && { notify: kept }) } };
  const { toml, omitted } = commandFile(schedule, keys);
  assert(omitted.length === 0, `the file would lack ${omitted.join(", ")}`);
  const command = asTemplate(task.environment["DEFAULT_COMMAND"] ?? "");
  const wrapped = commandFile(schedule, { ...keys, command, executor: undefined }).toml;
  return { text: toml, wrapped };
}

/** An existing file may have the same job in another layout, and without a title and labels. */
function jobIn(name: string, text: string): unknown {
  const { type } = loadTypeText(name, text);
  return type ? { ...type, schedules: type.schedules?.map(unlabelled) } : text;
}

function unlabelled({ definition, ...schedule }: TypeSchedule): object {
  return { ...schedule, ...definition, title: "", task: { ...definition.task, labels: {} } };
}
