import type { Client } from "../../client/client.ts";
import type { NewSchedule, SavedSchedule } from "../../client/schedules.ts";
import { sameData } from "../../core/compare.ts";
import { limits } from "../../core/limits.ts";
import { noteLabels } from "../../core/schedule/imported.ts";
import {
  type Existing,
  type ImportOptions,
  scheduleOf,
  type TitledEntry,
} from "./crontab-schedules.ts";
import type { SaveEntry } from "./import-entries.ts";
import { settingsLabels } from "./import-settings.ts";
import { type Change, type Merged, mergeEntry, withRecord } from "./merge-entry.ts";
import { hasStem, type NamedEntry, onNode, sourceOf, stemOf } from "./name-entries.ts";
import type { PlannedEntry, Target } from "./plan-import.ts";

type Alerts = Pick<ImportOptions, "channels" | "events">;

export function saveAsSchedule(
  client: Pick<Client, "setSchedule" | "editSchedule">,
  { existing }: Pick<Target, "existing">,
  options: ImportOptions,
  isPaused: boolean,
): SaveEntry {
  const siblings = onNode(existing, options).filter(
    (one) => options.source !== undefined && sourceOf(one) === options.source,
  );
  const pause = isPaused && { paused: true };

  async function save(named: PlannedEntry): ReturnType<SaveEntry> {
    const { name } = named;
    const before = existing.find((one) => one.name === name);
    if (options.isDryRun && before === undefined) return {};
    const earlier = rememberedAlerts(before ? [before] : siblings) ?? sharedAlerts(siblings);
    const { channels = earlier.channels, events = earlier.events } = options;
    const line = lineOf(named, { ...options, ...named.settings, channels, events });
    if (before === undefined) return client.setSchedule(name, { ...withRecord(line), ...pause });
    const saved = await update(named, line, before);
    const kept = isPaused ? [] : keptPauseNotes(named, before);
    return { ...saved, warnings: [...saved.warnings, ...kept] };
  }

  async function update({ name, entry }: NamedEntry, line: NewSchedule, before: Existing) {
    const unasked = [options.channels ? [] : "channels", options.events ? [] : "events"].flat();
    const merged = mergeEntry(line, before, [
      ...unasked,
      ...unchangedParts(entry, before, options),
    ]);
    const { edit, kept, replaced, hidden } = merged;
    const saved = options.isDryRun
      ? undefined
      : await client.editSchedule(name, { ...edit, ...pause });
    const { task = before.task, warnings = [] } = saved ?? {};
    const changes = changesOf(merged, before, saved, isPaused);
    // The node also counts the notes for the next import as a change.
    const result: SavedSchedule["result"] = changes.length > 0 ? "changed" : "unchanged";
    const own = kept.filter((part) => part !== "title" && !unasked.includes(part));
    const lost = [...replaced, ...(saved?.result === "changed" ? hidden : [])];
    const notes = [
      own.length > 0 &&
        `${name} was edited after its import, and keeps its own ${own.join(", ")}; to change that, use \`blanket schedule edit\`.`,
      lost.length > 0 &&
        `${name} ${saved ? "now has" : "would get"} the ${lost.join(", ")} of this line, in place of any edit of the schedule.`,
    ];
    return {
      ...(saved && { result }),
      changes,
      task,
      warnings: [...warnings, ...notes.filter((note) => note !== false)],
    };
  }

  return save;
}

function unchangedParts(
  entry: TitledEntry,
  before: Existing,
  options: ImportOptions,
): readonly string[] {
  const isSameCommand = entry.job === undefined && hasStem(before, stemOf(entry));
  return [
    "title",
    ...(isSameCommand ? ["command", "input"] : []),
    ...(options.isAnywhere || options.isPinAsked ? [] : ["node"]),
  ];
}

function changesOf(
  { changes, hidden }: Merged,
  before: Existing,
  saved: SavedSchedule | undefined,
  isPaused: boolean,
): readonly Change[] {
  const seen = [...changes, ...(isPaused && !before.paused ? [{ part: "paused" }] : [])];
  if (seen.length > 0 || hidden.length === 0 || saved?.result !== "changed") return seen;
  // Only the node can compare hidden values, and its answer does not tell them from new notes.
  const isSure = sameData(saved.task.labels, before.task.labels);
  return [{ part: `${isSure ? "" : "possibly "}${hidden.join(" or ")}` }];
}

/** A line with another command may be meant as a new job, which would then never run. */
function keptPauseNotes({ name, entry }: NamedEntry, before: Existing): readonly string[] {
  if (!before.paused || hasStem(before, stemOf(entry))) return [];
  return [
    `this line is taken for an edit of ${name}, which stays paused; to start it, run \`blanket schedule resume ${name}\`.`,
  ];
}

function lineOf({ entry }: NamedEntry, options: ImportOptions) {
  const { task, ...timing } = scheduleOf(entry, options);
  const alerts = [options.channels?.join(), options.events?.join()].join(":");
  const labels = {
    ...task.labels,
    ...settingsLabels(options),
    [noteLabels.line]: stemOf(entry),
    // If it does not fit, `sharedAlerts` stands in.
    ...(task.notify && {
      [noteLabels.notify]: alerts.length <= limits.labelBytesMax ? alerts : "-",
    }),
  };
  return { ...timing, task: { ...task, labels } };
}

/** A job whose line is gone has missed the later imports, so the newest change counts. */
function rememberedAlerts(schedules: readonly Existing[]): Alerts | undefined {
  const label = schedules
    .toSorted((a, b) => Date.parse(b.updatedAt) - Date.parse(a.updatedAt))
    .map(({ task }) => task.labels?.[noteLabels.notify])
    .find((text) => text?.includes(":"));
  if (label === undefined) return undefined;
  const [channels, events] = label.split(":").map((list) => (list ? list.split(",") : undefined));
  return { channels, events };
}

/** For jobs without a record of the flags: what all jobs of the source agree on. */
function sharedAlerts(siblings: readonly Existing[]): Alerts {
  const rules = siblings.map(({ task }) => task.notify);
  const [first] = rules;
  if (!first?.to?.length || !rules.every((rule) => sameData(rule?.to, first.to))) return {};
  const hasSameEvents = rules.every((rule) => sameData(rule?.on, first.on));
  // Whether a job sends its output depends on its own MAILTO.
  const isChosen = hasSameEvents && !first.on.some((on) => on === "output" || on === "overdue");
  return { channels: first.to, events: isChosen ? first.on : undefined };
}
