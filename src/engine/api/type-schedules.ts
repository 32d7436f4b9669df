// The schedules in a cluster type's `[[schedule]]` tables.

import { BlanketError } from "../../core/errors.ts";
import {
  changedByAdoption,
  isFromType,
  isWatched,
  type ScheduleChange,
  scheduleSourceOf,
  watchedSourceOf,
} from "../../core/named/applied-type.ts";
import { isStopping } from "../../core/register/value.ts";
import { type ChangeFacts, withSettings } from "../../core/schedule/change.ts";
import type { Schedule } from "../../core/schedule/schedule.ts";
import { toDefinitionView } from "../../core/schedule/view.ts";
import { isAlways } from "../../core/spec/schedule-definition.ts";
import type { TaskType, TypeSchedule } from "../../core/task-type/task-type.ts";
import { diffTypes, type TypeContent } from "../../core/task-type/type-diff.ts";
import type { WatchedFile } from "../../ports/control/task-types.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { NamedRecords, Update } from "../named/named-records.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { RunHistory } from "../schedules/run-history.ts";
import type { ScheduleClock } from "../schedules/schedule-clock.ts";
import type { TaskActions } from "../tasks/task-actions.ts";

export interface TypeSchedulesDeps {
  readonly ports: EnginePorts;
  readonly named: NamedIndex;
  readonly namedRecords: NamedRecords;
  readonly scheduleClock: ScheduleClock;
  readonly runHistory: RunHistory;
  readonly taskActions: TaskActions;
}

interface Wanted {
  readonly type: string;
  readonly schedules: readonly TypeSchedule[];
  readonly by: string;
  readonly owner?: string | undefined;
  readonly moving?: readonly string[] | undefined;
  readonly adopts?: boolean | undefined;
}

/**
 * Makes the type's schedules equal to its tables. A dry run computes the same changes from this
 * node's replica. @throws SCHEDULE_EXISTS, TYPE_INVALID
 */
export async function syncSchedules(
  deps: TypeSchedulesDeps,
  wanted: Wanted,
  isDryRun: boolean,
): Promise<readonly ScheduleChange[]> {
  const changes: ScheduleChange[] = [];
  for (const [name, update] of updatesFor(deps, wanted)) {
    const known = deps.named.get("schedule", name);
    const { before, after } = isDryRun
      ? { before: known, after: await update(known) }
      : await deps.namedRecords.update("schedule", name, update);
    const isListed = wanted.schedules.some((schedule) => schedule.name === name);
    if (isListed || before !== after) changes.push({ name, ...changeOf(before, after) });
  }
  return changes;
}

function changeOf(before?: Schedule, after?: Schedule): Omit<ScheduleChange, "name"> {
  if (before === after) return { result: "unchanged" };
  if (after === undefined) return { result: "removed" };
  if (before === undefined) return { result: "created" };
  return {
    result: "changed",
    diff: diffTypes(contentOf(before), contentOf(after)),
    ...(!isFromType(before.definition.source) && { adopted: true }),
  };
}

function contentOf({ definition }: Schedule): TypeContent {
  const { task, ...timing } = toDefinitionView(definition);
  return { document: { ...timing, ...task }, includes: [] };
}

/** Removals come first, so that a renamed schedule never exists twice. */
function updatesFor(
  deps: TypeSchedulesDeps,
  wanted: Wanted,
): ReadonlyMap<string, Update<"schedule">> {
  const source = scheduleSourceOf(wanted.type);
  const updates = new Map<string, Update<"schedule">>();
  for (const { name, value } of deps.named.all("schedule")) {
    if (value.definition.source !== source || wanted.moving?.includes(name)) continue;
    updates.set(name, (current) => (current?.definition.source === source ? undefined : current));
  }
  for (const schedule of wanted.schedules) {
    updates.delete(schedule.name);
    updates.set(schedule.name, (current) => nextOf(deps, wanted, schedule, current));
  }
  return updates;
}

function assertMayTake(wanted: Wanted, schedule: TypeSchedule, current: Schedule): void {
  const { name, definition } = schedule;
  const { source = null } = current.definition;
  if (source === definition.source || (source !== null && wanted.moving?.includes(name))) return;
  const rename = `give the [[schedule]] of ${wanted.type} another name`;
  const refusal = (why: string) =>
    new BlanketError("SCHEDULE_EXISTS", `the schedule ${name} already exists and ${why}`, {
      name,
      source,
    });
  if (current.account !== undefined)
    throw refusal(`runs as ${current.account}, so no file can adopt it; ${rename}.`);
  if (isFromType(source)) {
    throw refusal(
      `comes from ${source}; ${rename}, or run \`blanket schedule rm ${name}\`. If that type's file was renamed, apply with --source and --prune.`,
    );
  }
  if (wanted.adopts || schedule.adopts) return;
  const origin = source === null ? "was added or imported" : `comes from ${source}`;
  throw refusal(
    `${origin}; to take it over with its history, use \`blanket apply --adopt\` or add adopt = true to its [[schedule]]. Otherwise, rename it in the file.`,
  );
}

/** Names the settings that adopted schedules lose. Call it before they are changed. */
export function adoptionWarnings(
  { named }: TypeSchedulesDeps,
  type: TaskType,
  planned: readonly ScheduleChange[],
): readonly string[] {
  return (type.schedules ?? []).flatMap(({ name, definition }) => {
    const before = named.get("schedule", name);
    if (!before || !planned.some((change) => change.name === name && change.adopted)) return [];
    const changed = changedByAdoption(before.definition, definition, type).join(", ");
    return changed === ""
      ? []
      : `the file changes or drops these settings of the schedule ${name}: ${changed}`;
  });
}

/** See `ApplyControl.setFileGone`. */
export async function setFileGone(
  deps: TypeSchedulesDeps,
  file: WatchedFile,
  isGone: boolean,
  by: string,
): Promise<readonly string[]> {
  const { type, directory, moving } = file;
  if (isGone && isTakenOver(deps, file, by)) return [];
  const isOwn = ({ definition }: Schedule) => definition.source === scheduleSourceOf(type);
  const changed: string[] = [];
  for (const { name, value } of deps.named.all("schedule")) {
    if (!isOwn(value) || (isGone && moving.includes(name))) continue;
    const { before, after } = await deps.namedRecords.update("schedule", name, (current) => {
      if (current === undefined || !isOwn(current)) return current;
      const facts = factsOf(deps, name, by);
      return isGone ? withoutFile(current, directory, facts) : withFile(deps, current, facts);
    });
    if (before !== after) changed.push(name);
  }
  return changed;
}

/** See `ApplyControl.stopServersOf`. */
export async function stopServersOf(
  deps: TypeSchedulesDeps,
  file: WatchedFile,
  by: string,
): Promise<readonly string[]> {
  const { named, runHistory, taskActions } = deps;
  const isOwnType = !isTakenOver(deps, file, by);
  const isLeft = ({ definition, paused, goneFrom }: Schedule) =>
    isAlways(definition) &&
    definition.source === scheduleSourceOf(file.type) &&
    (goneFrom !== undefined || (paused && isOwnType));
  const runsOf = (name: string) =>
    runHistory.unended(name).filter(({ decided }) => !isStopping(decided.value));
  const names = named
    .all("schedule")
    .flatMap(({ name, value }) => (isLeft(value) && !file.moving.includes(name) ? name : []))
    .filter((name) => runsOf(name).length > 0);
  await Promise.all(names.flatMap(runsOf).map(({ id }) => taskActions.cancel(id)));
  return names;
}

/** Whether the type comes from another source than the directory, and so outlives its file. */
function isTakenOver({ named }: TypeSchedulesDeps, file: WatchedFile, by: string): boolean {
  const stored = named.get("type", file.type);
  if (stored?.source === undefined || stored.source === watchedSourceOf(file.directory))
    return false;
  // The node's directory may have had another path when it applied the file.
  const hasMoved = isWatched(stored.source) && stored.updatedBy === by;
  // Someone may apply the watched checkout by hand. After a rename there, the job would run twice.
  return !hasMoved && !file.mayBeRenamed;
}

/** A user's pause gets no mark, so it outlasts the file's return. */
function withoutFile(schedule: Schedule, directory: string, facts: ChangeFacts): Schedule {
  if (schedule.paused) return schedule;
  const paused = withSettings(schedule, { definition: schedule.definition, paused: true }, facts);
  return { ...paused, goneFrom: directory };
}

function withFile({ named }: TypeSchedulesDeps, schedule: Schedule, facts: ChangeFacts): Schedule {
  if (schedule.goneFrom === undefined) return schedule;
  const isRestoring = (named.get("restore", "")?.phase ?? "resumed") !== "resumed";
  const { definition } = schedule;
  const after = withSettings(schedule, { definition, paused: isRestoring }, facts);
  return isRestoring ? { ...after, isRestored: true } : after;
}

function factsOf(deps: TypeSchedulesDeps, name: string, by: string): ChangeFacts {
  const now = deps.scheduleClock.changeTime(name);
  return { name, by, now, timetable: deps.ports.calendar.timetable };
}

function nextOf(
  deps: TypeSchedulesDeps,
  wanted: Wanted,
  schedule: TypeSchedule,
  current: Schedule | undefined,
): Schedule {
  const { type, by, owner } = wanted;
  const { name, definition, startsPaused } = schedule;
  if (current !== undefined) assertMayTake(wanted, schedule, current);
  try {
    const facts = factsOf(deps, name, by);
    const state = current === undefined && startsPaused ? { paused: true } : {};
    const next = withSettings(current, { definition, owner, person: {}, ...state }, facts);
    return withFile(deps, next, facts);
  } catch (error) {
    if (!(error instanceof BlanketError) || error.code !== "FIELD_INVALID") throw error;
    const message = `the schedule ${name} of the task type ${type} is invalid: ${error.message}`;
    const problems = [{ message: error.message, key: "schedule" }];
    throw new BlanketError("TYPE_INVALID", message, { type, problems }, error);
  }
}
