import { errnoOf } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import { namedId } from "../../core/named/named.ts";
import { alarmReceipt } from "../../core/notify/alarms.ts";
import { receiptOf } from "../../core/record/receipt.ts";
import type { Schedule } from "../../core/schedule/schedule.ts";
import { cursorAheadMsMax } from "../../core/schedule/step.ts";
import { settleMs, startGraceMs, type Trouble, type Watch } from "../../core/schedule/trouble.ts";
import { isAlways } from "../../core/spec/schedule-definition.ts";
import { createPeriodic, type Loop } from "../base/lifecycle.ts";
import { errorMessage, isCaughtUp } from "../base/session.ts";
import { fetchRecords } from "../membership/record-rpc.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { NoticeIndex } from "../replica/notice-index.ts";
import type { Merger } from "../replication/merge-records.ts";
import { ruleOf } from "./alerts.ts";
import {
  type NamedSchedule,
  type TroubleDeps,
  troubleOf,
  unhandledTick,
  votersOfSchedule,
} from "./trouble.ts";

interface WatchdogDeps extends TroubleDeps {
  readonly named: NamedIndex;
  readonly noticeIndex: NoticeIndex;
  readonly merger: Merger;
}

/** Notices the schedules whose ticks do not start, and has the notifier report them. */
export interface Watchdog extends Loop {
  /** As of the last round. */
  isStuck(name: string): boolean;
}

const roundEveryMs = 5_000;
/** A wrong clock makes all ticks of all schedules look late, so it is reported only this often. */
const disputeEveryMs = 24 * 3_600_000;

interface State {
  readonly deps: WatchdogDeps;
  /** The schedules to check in the next round. An idle one joins when its tick is late. */
  readonly watched: Set<string>;
  /** The `unhandledTick` of each schedule, as of its last check. */
  readonly ticks: Map<string, number>;
  readonly stuck: Map<string, Trouble>;
  /** When each channel last got an alarm about a disputed tick (monotonic). */
  readonly disputedAt: Map<string, number>;
  /** When this node was last interrupted, or away from the cluster (monotonic). */
  absentAt: number;
  surroundings: string;
}

export function createWatchdog(deps: WatchdogDeps): Watchdog {
  const { ports, named, replica } = deps;
  const state: State = {
    deps,
    watched: new Set(),
    ticks: new Map(),
    stuck: new Map(),
    disputedAt: new Map(),
    absentAt: -Infinity,
    surroundings: "",
  };
  named.onChange("schedule", (name) => state.watched.add(name));
  replica.onPublished(({ record }) => {
    const name = record.decided.spec.schedule?.name;
    if (name !== undefined) state.watched.add(name);
  });
  return {
    ...createPeriodic(ports.clock, roundEveryMs, () => round(state)),
    isStuck: (name) => state.stuck.has(name),
  };
}

async function round(state: State): Promise<void> {
  const { deps, watched, ticks, stuck } = state;
  const { ports, session } = deps;
  if (!isCaughtUp(session)) return;
  noteSurroundings(state);
  const lateUntil = ports.clock.now() - startGraceMs;
  for (const [name, tick] of ticks) if (tick <= lateUntil) watched.add(name);
  const checked = [...watched];
  for (const name of checked) {
    try {
      check(state, name);
    } catch (error) {
      // A zone or an expression that only a newer node knows.
      if (errnoOf(error) === "FIELD_INVALID") watched.delete(name);
      else ports.log.warn("could not check a schedule", { name, reason: errorMessage(error) });
    }
  }
  const late = checked.filter((name) => (ticks.get(name) ?? Infinity) <= lateUntil);
  const unreported = late.filter((name) => stuck.get(name)?.cause !== "overdue");
  await refresh(deps, unreported).catch((error: unknown) =>
    ports.log.warn("could not read schedules from their voters", { reason: errorMessage(error) }),
  );
}

function noteSurroundings(state: State): void {
  const { ports, options, named, members, scheduleClock } = state.deps;
  const others = members.others();
  const runningSince = scheduleClock.runningSince();
  // If a machine that sleeps reaches nobody, it has probably been carried away.
  const isAway = others.length === 0 && members.sleeps(options.nodeId);
  state.absentAt = isAway ? ports.clock.monotonic() : Math.max(state.absentAt, runningSince);
  const surroundings = `${runningSince} ${others.join()}`;
  if (surroundings === state.surroundings) return;
  state.surroundings = surroundings;
  for (const { name } of named.all("schedule")) state.watched.add(name);
}

/** A late tick may have been handled, if this node is far behind with its records. */
async function refresh(deps: WatchdogDeps, names: readonly string[]): Promise<void> {
  const { ports, members, merger } = deps;
  if (names.length === 0) return;
  const ids = names.map((name) => namedId(ports.hash, "schedule", name));
  const fetches = members.others().map((node) => {
    const voted = ids.filter((id) => votersOfSchedule(deps, id).includes(node));
    return fetchRecords(members.rpc, node, voted);
  });
  await merger.merge((await Promise.all(fetches)).flatMap(({ records }) => records));
}

function check(state: State, name: string): void {
  const { deps, watched, ticks, stuck } = state;
  const { ports, named, noticeIndex, runHistory, scheduleClock } = deps;
  const id = namedId(ports.hash, "schedule", name);
  const value = named.get("schedule", name);
  ticks.delete(name);
  if (value === undefined) {
    noticeIndex.setWatch(id, undefined);
    for (const each of [watched, stuck]) each.delete(name);
    return;
  }
  const schedule = { id, name, value };
  ticks.set(name, unhandledTick(deps, schedule));
  const found = troubleOf(deps, schedule);
  if (found && mayBeOutdated(state, id, found)) return;
  // A quorum may well be back before the next tick.
  const isEarly = found?.cause === "quorum" && scheduleClock.now(name) < found.tick + startGraceMs;
  const trouble = isEarly ? undefined : found;
  noticeIndex.setWatch(id, watchOf(state, schedule, trouble));
  if (trouble === undefined) stuck.delete(name);
  else stuck.set(name, trouble);
  if (found === undefined && runHistory.unfinished(name).length === 0) watched.delete(name);
}

/** Whether other nodes may have gone on with the schedule while this one was absent. */
function mayBeOutdated({ deps, absentAt }: State, id: TaskId, { cause }: Trouble): boolean {
  // A tick that was missed stays missed.
  if (cause === "missed" || deps.ports.clock.monotonic() >= absentAt + settleMs) return false;
  return votersOfSchedule(deps, id).some((voter) => voter !== deps.options.nodeId);
}

/** An `@always` schedule has no ticks to miss, and no success that would end an alarm. */
function missedRuleOf(deps: WatchdogDeps, schedule: Schedule): ReturnType<typeof ruleOf> {
  const rule = ruleOf(deps, schedule);
  return rule?.on.includes("missed") && !isAlways(schedule.definition) ? rule : undefined;
}

function watchOf(
  state: State,
  schedule: NamedSchedule,
  trouble: Trouble | undefined,
): Watch | undefined {
  const { deps, stuck } = state;
  const { noticeIndex, replica, runHistory } = deps;
  const { id, name, value } = schedule;
  const rule = missedRuleOf(deps, value);
  if (rule === undefined) return undefined;
  const { on, to } = rule;
  const before = noticeIndex.watchOf(id)?.alarm;
  const isOngoing = before !== undefined && isAlarming(stuck.get(name));
  const isNew = trouble && !isOngoing && (isAlarming(trouble) || startDispute(state, trouble, to));
  const alarm = isNew ? alarmOf(deps, schedule, trouble) : before;
  const record = replica.live(id)?.published;
  const isTold = record && to.some((channel) => receiptOf(record, alarmReceipt, channel));
  if (alarm === undefined && !isTold) return undefined;
  const isWell = trouble === undefined && on.includes("recovery");
  return {
    to,
    ...(alarm && { alarm }),
    ...(isWell && { recoveredAt: runHistory.lastSuccessAt(name) }),
  };
}

/** A refused run is a failure, and has that message. */
function isAlarming(trouble: Trouble | undefined): boolean {
  return trouble !== undefined && trouble.cause !== "refused" && !trouble.isDisputed;
}

/** Returns true for a disputed tick, unless all of these channels have lately heard of one. */
function startDispute(
  { deps, disputedAt }: State,
  { isDisputed }: Trouble,
  channels: readonly string[],
): boolean {
  if (!isDisputed) return false;
  const now = deps.ports.clock.monotonic();
  for (const [channel, at] of disputedAt)
    if (at + disputeEveryMs <= now) disputedAt.delete(channel);
  const untold = channels.filter((channel) => !disputedAt.has(channel));
  for (const channel of untold) disputedAt.set(channel, now);
  return untold.length > 0;
}

function alarmOf(
  { runHistory, scheduleClock }: WatchdogDeps,
  { name, value }: NamedSchedule,
  trouble: Trouble,
): Watch["alarm"] {
  const now = scheduleClock.changeTime(name);
  // The runs on its other nodes do not show that a schedule for several nodes works.
  const ends = value.definition.nodes
    ? [runHistory.lastSuccessAt(name), value.lastSuccessAt ?? 0]
    : runHistory.runs(name).flatMap((run) => (run.node === undefined ? [] : run.finishedAt));
  const workedAt = ends.reduce(
    (last, at) => (at < now + cursorAheadMsMax ? Math.max(last, at) : last),
    0,
  );
  return { ...trouble, workedAt, since: Math.max(now, workedAt) };
}
