// A three-way merge of a line into its schedule. A label holds a hash of each part of the line at
// the last import, which tells an edit of the crontab from an edit of the schedule.

import { createHash } from "node:crypto";

import type { NewSchedule, ScheduleEdit } from "../../client/schedules.ts";
import { parseDuration } from "../../core/duration.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { jobEnvironment, unwrapJob } from "../../core/schedule/cron-wrapper.ts";
import { importedJob, noteLabels, sourceLabel } from "../../core/schedule/imported.ts";
import { pinnedNode } from "../../core/schedule/runs.ts";
import { isMasked, maskValue } from "../../core/task-type/mask.ts";
import type { Existing } from "./crontab-schedules.ts";
import { importedFor, isBootJob, notedSettings } from "./import-settings.ts";

/** Its value is a run of records: the hash of a part's name, then that of its value. */
const partsLabel = noteLabels.parts;
const nameLength = 3;
const valueLength = 4;
const recordLength = nameLength + valueLength;
const recordsMax = Math.floor(limits.labelBytesMax / recordLength);

/** A variable is the part `$NAME`. */
type Parts = Readonly<Record<string, string | undefined>>;

function partsOf({ when, timezone, title, task }: NewSchedule | Existing): Parts {
  const { DEFAULT_COMMAND: text, ...outer } = task.environment ?? {};
  const job = importedJob(text);
  const variables = Object.entries({ ...outer, ...job?.variables });
  return {
    command: job?.command ?? text,
    input: job?.input,
    user: job?.user,
    time: when.toLowerCase(),
    zone: timezone,
    title,
    channels: task.notify?.to?.toSorted().join(),
    events: task.notify?.on.toSorted().join(),
    ...Object.fromEntries(variables.map(([name, value]) => [`$${name}`, value])),
  };
}

function hash(text: string, length: number): string {
  return createHash("sha256").update(text).digest("base64url").slice(0, length);
}

/** A label must not help to guess a hidden value. Stored labels have a command in this form too. */
function recordOf(part: string, value: string | undefined): string | undefined {
  if (value === undefined) return undefined;
  return hash(part, nameLength) + hash(maskValue(part, value), valueLength);
}

/** Whether the last import read this value. Undefined if it has not recorded that. */
export function wasImportedAs(one: Existing, part: string, value?: string): boolean | undefined {
  const records = one.task.labels?.[partsLabel]?.match(new RegExp(`.{${recordLength}}`, "g"));
  if (!records) return undefined;
  const name = hash(part, nameLength);
  const record = records.find((each) => each.startsWith(name));
  if (record === undefined && records.length === recordsMax) return undefined;
  return record === recordOf(part, value);
}

/** Whether the line has the variables of the last import, however the schedule was edited. */
export function hasImportedVariables(one: Existing, line: NewSchedule): boolean {
  const parts = partsOf(line);
  return Object.keys({ ...partsOf(one), ...parts })
    .filter((part) => part.startsWith("$"))
    .every(
      (part) =>
        wasImportedAs(one, part, parts[part]) && !isMasked(maskValue(part, parts[part] ?? "")),
    );
}

/** Adds the label that the next import needs. */
export function withRecord(line: NewSchedule): NewSchedule {
  const records = Object.entries(partsOf(line)).flatMap((pair) => recordOf(...pair) ?? []);
  const labels = { ...line.task.labels, [partsLabel]: records.slice(0, recordsMax).join("") };
  return { ...line, task: { ...line.task, labels } };
}

/** A part that an import changes. Only those that cannot hold a secret have their values. */
export interface Change {
  readonly part: string;
  readonly from?: string;
  readonly to?: string;
}

export interface Merged {
  readonly edit: ScheduleEdit;
  readonly changes: readonly Change[];
  /** The parts in which the schedule was edited and the line was not. */
  readonly kept: readonly string[];
  /** The parts in which the line replaces what may be an edit. */
  readonly replaced: readonly string[];
  /** The parts that the node masks, so that an edit cannot be seen. The line wins. */
  readonly hidden: readonly string[];
}

/**
 * Changes what has changed in the line, and keeps the rest. `unchanged` has the parts that count as
 * unchanged if the last import left no record.
 * @throws FIELD_INVALID
 */
export function mergeEntry(
  line: NewSchedule,
  before: Existing,
  unchanged: readonly string[],
): Merged {
  const theirs = partsOf(line);
  const ours = partsOf(before);
  const all = Object.keys({ ...theirs, ...ours });
  // A record misses a change of a URL's password, which counts as an edit if the line is the same.
  const isReadable = (part: string) => unchanged.includes(part) && !isMasked(ours[part] ?? "");
  const differing = all.filter((part) =>
    isReadable(part)
      ? ours[part] !== theirs[part]
      : recordOf(part, ours[part]) !== recordOf(part, theirs[part]),
  );
  const kept = differing.filter((part) => {
    // The comment and the events that no flag names are only defaults, so any edit wins.
    const isDefault = part === "title" || (part === "events" && ours[part] !== undefined);
    const isEdited = wasImportedAs(before, part, ours[part]) === false;
    if (isDefault && isEdited && unchanged.includes(part)) return true;
    const isAssumed = unchanged.includes(part) && ours[part] !== undefined;
    return wasImportedAs(before, part, theirs[part]) ?? isAssumed;
  });
  const taken = differing.filter((part) => !kept.includes(part));
  const { when, timezone, title, task, jitter, catchUpWindow } = withRecord(line);
  const placement = mergePlacement(line, before, {
    isAsked: !unchanged.includes("node"),
    changesKind: taken.includes("time") && isBootJob(line) !== isBootJob(before),
  });
  const edit = {
    ...(taken.includes("time") && { when }),
    ...(taken.includes("zone") && { timezone }),
    ...(taken.includes("title") && { title: title ?? null }),
    ...placement.timing,
    ...(jitter !== undefined && { jitter, catchUpWindow }),
    task: {
      labels: task.labels,
      ...(before.task.onLost === "skip" && { onLost: task.onLost }),
      ...placement.task,
      ...notifyEdit(line, before, taken),
      ...commandEdit(theirs, before, kept),
    },
  } as ScheduleEdit;
  return {
    edit,
    changes: [
      ...partChanges(line, before, kept),
      ...placement.changes,
      ...otherChanges(line, before),
    ],
    kept: [...kept, ...placement.kept],
    replaced: [
      ...taken.filter(
        (part) => ours[part] !== undefined && !wasImportedAs(before, part, ours[part]),
      ),
      ...placement.replaced,
    ],
    hidden: taken.length > 0 ? [] : all.filter((part) => isMasked(ours[part] ?? "")),
  };
}

/** The job moves only if its line now has another node than at the last import. */
function mergePlacement(
  line: NewSchedule,
  before: Existing,
  { isAsked, changesKind }: { readonly isAsked: boolean; readonly changesKind: boolean },
) {
  const theirs = pinnedNode(line.task.tags ?? []);
  const ours = pinnedNode(before.task.tags);
  const isNoted = notedSettings(before) !== undefined;
  const last = isNoted ? importedFor(before) : ours;
  const parts = theirs === ours ? [] : ["node"];
  if (!changesKind && (theirs === last || !(isNoted || isAsked)))
    return { timing: {}, task: {}, changes: [], kept: parts, replaced: [] };
  const ownTags = before.task.tags.filter((tag) => pinnedNode([tag]) === undefined);
  return {
    timing: { nodes: line.nodes ?? null },
    task: { tags: [...ownTags, ...(line.task.tags ?? [])] },
    changes: parts.map((part) => ({ part, from: ours ?? "any", to: theirs ?? "any" })),
    kept: [],
    replaced: ours === last ? [] : parts,
  };
}

function partChanges(line: NewSchedule, before: Existing, kept: readonly string[]): Change[] {
  const theirs = partsOf(line);
  const ours = partsOf(before);
  // A line without alerts leaves those of its schedule alone.
  const untouched = [...kept, ...(line.task.notify ? [] : ["channels", "events"])];
  return Object.keys({ ...theirs, ...ours }).flatMap((part) => {
    const from = ours[part];
    const to = theirs[part];
    const isSame = isMasked(from ?? "") ? recordOf(part, from) === recordOf(part, to) : from === to;
    if (isSame || untouched.includes(part)) return [];
    return from && to && (part === "time" || part === "zone") ? { part, from, to } : { part };
  });
}

/** The settings that follow the line, even if the schedule was edited. */
function otherChanges(
  { task, jitter, catchUpWindow = 0 }: NewSchedule,
  before: Existing,
): Change[] {
  const source = task.labels?.[sourceLabel];
  const isAnacron = jitter !== undefined;
  const isChanged = {
    source: source !== undefined && source !== before.task.labels?.[sourceLabel],
    jitter: isAnacron && parseDuration(jitter) !== parseDuration(before.jitter),
    "catch-up-window": isAnacron && catchUpWindow !== before.catchUpWindow,
    "on-lost": before.task.onLost === "skip" && task.onLost !== "skip",
  };
  return Object.entries(isChanged).flatMap(([part, applies]) => (applies ? { part } : []));
}

function notifyEdit({ task }: NewSchedule, before: Existing, taken: readonly string[]): object {
  const { notify } = task;
  if (notify === undefined) return {};
  if (before.task.notify === undefined)
    return taken.includes("channels") || taken.includes("events") ? { notify } : {};
  return {
    notify: {
      ...(taken.includes("channels") && { to: notify.to }),
      ...(taken.includes("events") && { on: notify.on }),
    },
  };
}

function commandEdit(theirs: Parts, before: Existing, kept: readonly string[]): object {
  const ours = partsOf(before);
  const parts = { ...theirs, ...Object.fromEntries(kept.map((part) => [part, ours[part]])) };
  const { command = "", input, user } = parts;
  const variables = Object.entries(parts).flatMap(([part, value]) =>
    part.startsWith("$") && value !== undefined ? [[part.slice(1), value] as const] : [],
  );
  const stored = before.task.environment;
  const job = unwrapJob(stored["DEFAULT_COMMAND"]);
  const isForeign = job === undefined && kept.includes("command");
  const wanted: Parts = {
    ...jobEnvironment(
      { command, input, user, startsAtHome: job?.startsAtHome ?? true },
      Object.fromEntries(variables),
    ),
    ...(isForeign && { DEFAULT_COMMAND: stored["DEFAULT_COMMAND"] }),
  };
  // Leaving out the equal values also keeps those that the node has masked.
  const changed = Object.keys({ ...stored, ...wanted }).filter(
    (name) => wanted[name] !== stored[name],
  );
  // An older node masks the password of a URL in a command too.
  if (changed.includes("DEFAULT_COMMAND") && isMasked(wanted["DEFAULT_COMMAND"] ?? "")) {
    const message = `the edited command of ${before.name} has a hidden password, which this change would lose; copy that command into the crontab.`;
    throw new BlanketError("FIELD_INVALID", message);
  }
  return {
    ...(!isForeign && { type: "bash_task" }),
    environment: Object.fromEntries(changed.map((name) => [name, wanted[name] ?? null])),
  };
}
