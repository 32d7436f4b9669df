import { sameData } from "../../core/compare.ts";
import type { TaskId } from "../../core/ids.ts";
import { valueIn } from "../../core/named/named.ts";
import { withMissedNotice } from "../../core/notify/notices.ts";
import { hasTags } from "../../core/placement/eligible.ts";
import { votersOf, type TaskRecord } from "../../core/record/record.ts";
import { isStopping } from "../../core/register/value.ts";
import { isRetrying, withoutRetries } from "../../core/schedule/overlap.ts";
import { pinnedNode, runId } from "../../core/schedule/runs.ts";
import type { Outbox, Schedule } from "../../core/schedule/schedule.ts";
import {
  isClockCorrected,
  skipTicks,
  startByOf,
  type Step,
  stepSchedule,
  withAbsence,
  withClockCorrected,
} from "../../core/schedule/step.ts";
import { ticksOf, timingOf } from "../../core/schedule/ticks.ts";
import { needsOf } from "../../core/spec/needs.ts";
import { atBoot, hasTicks, isAlways } from "../../core/spec/schedule-definition.ts";
import { errorMessage } from "../base/session.ts";
import { isOrphaned } from "../consensus/take-over.ts";
import type { NamedRecords } from "../named/named-records.ts";
import type { Replica } from "../replica/replica.ts";
import type { TaskActions } from "../tasks/task-actions.ts";
import { defaultRule } from "./alerts.ts";
import type { OutboxDelivery } from "./deliver.ts";
import { skipsPerNode } from "./overlap.ts";
import { absentNodes, type RunPlanner } from "./plan-runs.ts";
import { afterRestarts, type RestartDeps, restartDueInMs } from "./restarts.ts";
import type { RunHistory } from "./run-history.ts";
import type { ScheduleClock } from "./schedule-clock.ts";
import { type UnrunnableDeps, whyUnrunnable } from "./why-unrunnable.ts";

export interface AdvancerDeps extends UnrunnableDeps, RestartDeps {
  readonly replica: Replica;
  readonly taskActions: TaskActions;
  readonly namedRecords: NamedRecords;
  readonly scheduleClock: ScheduleClock;
  readonly runHistory: RunHistory;
  readonly runPlanner: RunPlanner;
  readonly delivery: OutboxDelivery;
}

/** Does a schedule's work: decides its due ticks, creates their runs, and empties its outbox. */
export interface Advancer {
  /** When this node may next have work for the schedule; undefined if only a change brings any. */
  dueInMs(record: TaskRecord): number | undefined;
  /** Returns false if the work must be tried again. `ableSince` is monotonic. */
  advance(id: TaskId, ableSince: number): Promise<boolean>;
}

/** A schedule as it is on this node's disk. */
interface Current {
  readonly record: TaskRecord;
  readonly name: string;
  readonly schedule: Schedule;
}

/** Bookkeeping waits this long, so that a frequent schedule can do it with its next tick. */
const tidyAfterMs = 10_000;
/** A run on a lost node stops blocking the queue after a time, which changes no record. */
const queuePollMs = 1_000;

export function createAdvancer(deps: AdvancerDeps): Advancer {
  return {
    dueInMs(record) {
      const current = currentOf(record);
      return current && dueInMs(deps, current);
    },
    async advance(id, ableSince) {
      await deps.replica.live(id)?.committed;
      const current = currentOf(deps.replica.live(id)?.published);
      return current === undefined || advance(deps, current, ableSince);
    },
  };
}

function currentOf(record: TaskRecord | undefined): Current | undefined {
  const schedule = valueIn(record, "schedule");
  const name = record?.decided.spec.named?.name;
  return record && schedule && name !== undefined ? { record, name, schedule } : undefined;
}

function dueInMs(deps: AdvancerDeps, current: Current): number | undefined {
  const { options, delivery, runHistory } = deps;
  const { record, name, schedule } = current;
  const { outbox, queue, definition } = schedule;
  if (isNewBoot(deps, schedule)) return 0;
  if (!votersOf(record).includes(options.nodeId)) return undefined;
  if (outbox !== undefined && !delivery.hasArrived(outbox)) return 0;
  if (isAlways(definition)) return restartDueInMs(deps, name, schedule);
  if (schedule.gap && isClockCorrected(schedule, deps.scheduleClock.changeTime(name))) return 0;
  const canDequeue = (): boolean =>
    definition.overlap === "allow" || runHistory.unfinished(name).length === 0;
  if (queue.length > 0 && canDequeue()) return 0;
  const tickInMs = nextTickInMs(deps, current);
  if (queue.length > 0) return Math.min(tickInMs, queuePollMs);
  if (tickInMs > tidyAfterMs && tidied(deps, current) !== schedule) return tidyAfterMs;
  return tickInMs === Infinity ? undefined : tickInMs;
}

function nextTickInMs({ ports, scheduleClock }: AdvancerDeps, { name, schedule }: Current): number {
  if (schedule.paused) return Infinity;
  const timetable = ports.calendar.timetable(timingOf(name, schedule));
  const tick = ticksOf(schedule, timetable)(timetable.instant(schedule.cursor));
  return tick === undefined ? Infinity : Math.max(0, tick - scheduleClock.now(name));
}

async function advance(deps: AdvancerDeps, current: Current, ableSince: number): Promise<boolean> {
  const { scheduleClock, runHistory, delivery, namedRecords } = deps;
  const { record, name, schedule } = current;
  // The next change replaces the outbox, so its runs must exist first.
  if (!(await delivery.deliver(record))) return false;
  const knowsRuns = await runHistory.fetchLatest(schedule);
  const now = scheduleClock.now(name);
  const mayOverlap = schedule.definition.overlap === "allow";
  if (!mayOverlap && (!knowsRuns || isRetrying(schedule, now))) return false;
  const unfinished = runHistory.unfinished(name);
  cancelReplaced(deps, schedule, unfinished);
  const tidy = tidied(deps, current);
  const ableForMs = Math.round(deps.ports.clock.monotonic() - ableSince);
  const facts = { now, ableSince: now - ableForMs, unfinished };
  const next = await nextOf(deps, { ...current, schedule: tidy }, facts);
  if (next === schedule) return true;
  // A timer may fire early. Bookkeeping alone is not worth a change just before a tick.
  if (next === tidy && nextTickInMs(deps, current) < tidyAfterMs / 2) return true;
  const startsRuns = next.outbox !== undefined && !isAlways(next.definition);
  if (startsRuns && !mayOverlap && !(await clearWay(deps, name, unfinished))) return false;
  // A quorum of clocks must agree that `now` has come, for a skip as well as for a run.
  const result = await namedRecords.propose(record, "schedule", next, now);
  if (result.kind !== "decided") return false;
  // If the change was refused and the record is no newer, trying again at once would spin.
  if (!result.applied) return result.record.decided.value.rev > record.decided.value.rev;
  cancelReplaced(deps, next, unfinished);
  if (startsRuns) cancelOutwaited(deps, name);
  return delivery.deliver(result.record);
}

/** The schedule without its delivered outbox, and with the time of its latest success. */
function tidied({ runHistory }: AdvancerDeps, { name, schedule }: Current): Schedule {
  const { outbox, ...rest } = schedule;
  const lastSuccessAt = runHistory.lastSuccessAt(name);
  const isNewer = lastSuccessAt > (schedule.lastSuccessAt ?? 0);
  if (isNewer) return { ...rest, lastSuccessAt };
  return outbox === undefined ? schedule : rest;
}

interface Facts {
  readonly now: number;
  readonly ableSince: number;
  readonly unfinished: readonly TaskRecord[];
}

function nextOf(deps: AdvancerDeps, current: Current, facts: Facts): Promise<Schedule> {
  const { schedule } = current;
  const { now } = facts;
  if (isNewBoot(deps, schedule)) return afterBoot(deps, current, now);
  if (!isAlways(schedule.definition)) return afterTicks(deps, current, facts);
  return afterRestarts(deps, current, now, (nodes) =>
    withRuns(deps, current, { schedule, fired: [now] }, { now, ...nodes }),
  );
}

async function afterTicks(deps: AdvancerDeps, current: Current, facts: Facts): Promise<Schedule> {
  const { name, schedule } = current;
  const { unfinished } = facts;
  const isPerNode = skipsPerNode(schedule.definition) && schedule.queue.length === 0;
  const timetable = deps.ports.calendar.timetable(timingOf(name, schedule));
  const isBusy = unfinished.length > 0 && !isPerNode;
  const [waiting] = unfinished.filter(({ decided }) => decided.value.phase === "OPEN");
  const stuck = waiting && whyUnrunnable(deps, needsOf(waiting.decided.spec));
  const corrected = withClockCorrected(schedule, deps.scheduleClock.changeTime(name), timetable);
  const stepped = stepSchedule(corrected, { ...facts, timetable, isBusy, stuck });
  const step = {
    ...stepped,
    schedule: await withNotice(deps, current, stepped.schedule, facts.now),
  };
  const busy = isPerNode
    ? unfinished.flatMap(({ decided }) => pinnedNode(decided.spec.tags) ?? [])
    : [];
  const reason = `the previous run had not ended on ${busy.toSorted().slice(0, 5).join(", ")}`;
  const after =
    busy.length === 0 ? step.schedule : skipTicks(step.schedule, step.fired, reason, "overlap");
  const { now } = facts;
  const last = step.fired.at(-1);
  // Ticks that have waited in the queue, such as those of a backfill, run however late it is.
  const isDirect = last !== undefined && !step.fired.some((tick) => schedule.queue.includes(tick));
  const startBy = isDirect ? startByOf(schedule, last, { now, timetable }) : undefined;
  return withRuns(deps, current, { ...step, schedule: after }, { now, without: busy, startBy });
}

/** Makes the change that records missed ticks also say who must hear of them. */
async function withNotice(
  { runPlanner }: AdvancerDeps,
  { record, schedule: before }: Current,
  after: Schedule,
  at: number,
): Promise<Schedule> {
  const missed = after.skipped.find(
    // An entry that only grows has been reported. The watchdog reports a run that cannot start.
    (one) =>
      one.kind === "missed" &&
      one.cause !== "overlap" &&
      !one.notify &&
      !before.skipped.includes(one),
  );
  if (missed === undefined) return after;
  const stamp = { revision: record.decided.value.rev, at };
  return withMissedNotice(after, missed, await runPlanner.notifyRule(after), stamp);
}

/** Whether an `@reboot` schedule is for this machine, and has not handled its current boot. */
function isNewBoot({ ports, options }: AdvancerDeps, { definition, boots }: Schedule): boolean {
  if (definition.when !== atBoot || !hasTags(definition.task.tags, new Set(options.tags)))
    return false;
  return boots?.[options.name] !== ports.runner.kernelBootId();
}

/** The boot during which a node first sees the schedule is recorded, but starts no run. */
function afterBoot(deps: AdvancerDeps, current: Current, now: number): Promise<Schedule> {
  const { name: node } = deps.options;
  const { boots = {}, paused } = current.schedule;
  const schedule = {
    ...current.schedule,
    boots: { ...boots, [node]: deps.ports.runner.kernelBootId() },
  };
  const fired = paused || !Object.hasOwn(boots, node) ? [] : [now];
  return withRuns(deps, current, { schedule, fired }, { now, only: [node] });
}

async function withRuns(
  deps: AdvancerDeps,
  { record }: Current,
  { schedule, fired }: Step,
  placement: Parameters<RunPlanner["plan"]>[3],
): Promise<Schedule> {
  const { ports, runPlanner } = deps;
  const outbox =
    fired.length === 0 ? undefined : await runPlanner.plan(record, schedule, fired, placement);
  if (outbox === undefined) return schedule;
  const lastRuns = outbox.runs.map((run) => runId(ports.hash, outbox, run));
  const fault = faultOf(deps, schedule, outbox);
  const recorded =
    fault?.cause === "missed" ? withAbsence(schedule, fired, fault.reason) : schedule;
  const { fault: _fault, notify: _notify, ...rest } = withoutRetries(recorded);
  // A stored default would pass for the rule of the type.
  const notify = sameData(outbox.spec.notify, defaultRule(deps)) ? undefined : outbox.spec.notify;
  const latest = { outbox, lastRuns, firedAt: placement.now };
  return { ...rest, ...latest, ...(fault && { fault }), ...(notify && { notify }) };
}

function faultOf(deps: AdvancerDeps, { definition }: Schedule, outbox: Outbox): Schedule["fault"] {
  if (outbox.failure !== undefined) return { cause: "refused", reason: outbox.failure };
  const isSpread = definition.nodes === "all" && hasTicks(definition);
  const absent = isSpread ? absentNodes(deps, outbox) : [];
  if (absent.length === 0) return undefined;
  const names = absent.slice(0, 5).join(", ") + (absent.length > 5 ? " and others" : "");
  return { cause: "missed", reason: `did not run on ${names}, which could not be reached` };
}

/** Does not wait: the end of each run wakes the schedule. */
function cancelReplaced(
  deps: AdvancerDeps,
  { isReplacing, queue: [tick] }: Schedule,
  runs: readonly TaskRecord[],
): void {
  if (!isReplacing || tick === undefined) return;
  for (const { id, decided } of runs) {
    // The replacement can arrive here before the revision of the schedule that started it.
    if ((decided.spec.schedule?.at ?? 0) >= tick) continue;
    if (!isStopping(decided.value)) void cancelRun(deps, id);
  }
}

type CancelDeps = Pick<
  AdvancerDeps,
  "ports" | "replica" | "members" | "taskActions" | "runHistory"
>;

/**
 * Cancels the runs that would later start beside a new one, and gives up those whose voters were
 * removed. Returns false if one is left, or if a run counts that was not among the `known` ones,
 * because its node is back.
 */
export async function clearWay(
  deps: CancelDeps,
  name: string,
  known: readonly TaskRecord[],
  counts: (run: TaskRecord) => boolean = () => true,
): Promise<boolean> {
  const { runHistory } = deps;
  const stranded = () => runHistory.stranded(name).filter(counts);
  await Promise.all(stranded().map((run) => cancelRun(deps, run.id, isOrphaned(deps, run))));
  const isKnown = (run: TaskRecord) => known.some(({ id }) => id === run.id);
  return stranded().length === 0 && runHistory.unfinished(name).filter(counts).every(isKnown);
}

/** Otherwise such a run would go on with its steps and retries beside a later one. */
export function cancelOutwaited(deps: CancelDeps, name: string, except?: TaskId): void {
  for (const { id } of deps.runHistory.outwaited(name)) if (id !== except) void cancelRun(deps, id);
}

/** A cancel that fails, for lack of a quorum, is repeated at a later tick. */
async function cancelRun(
  { ports, taskActions }: CancelDeps,
  id: TaskId,
  isForced = false,
): Promise<void> {
  await taskActions.cancel(id, isForced).catch((error: unknown) =>
    ports.log.debug("could not cancel a run to replace it", {
      task: id,
      reason: errorMessage(error),
    }),
  );
}
