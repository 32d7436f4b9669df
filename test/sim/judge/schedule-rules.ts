import { sameData } from "../../../src/core/compare.ts";
import type { TaskId } from "../../../src/core/ids.ts";
import { valueIn } from "../../../src/core/named/named.ts";
import { alarmReceipt } from "../../../src/core/notify/alarms.ts";
import { deliveryState, receiptOf } from "../../../src/core/record/receipt.ts";
import type { TaskRecord } from "../../../src/core/record/record.ts";
import { runId } from "../../../src/core/schedule/runs.ts";
import type { Outbox, Schedule } from "../../../src/core/schedule/schedule.ts";
import { firstTicks, ticksOf, timingOf } from "../../../src/core/schedule/ticks.ts";
import { isAlways } from "../../../src/core/spec/schedule-definition.ts";
import { finishedAt } from "../../../src/core/task/leaves-at.ts";
import { sha256 } from "../../../src/node/sha256.ts";
import { hasCome, type Cluster } from "../cluster.ts";
import type { Machine } from "../host/machine.ts";
import { createSimCalendar, disputedOffsetMs, disputedZone } from "../host/sim-calendar.ts";
import { isUnreadable } from "./copies.ts";
import type { TaskBook } from "./task-facts.ts";

/** How long a run without a timeout holds up its schedule, at least, after its node was lost. */
const outwaitedMs = 12 * 3_600_000;

/** Follows each revision of each schedule to the disks, and compares it with the one before. */
export interface ScheduleBook {
  /** Returns what is wrong with a record that has reached a disk. */
  stored(record: TaskRecord): string | undefined;
  /** Returns what is wrong with the start of a run's command. */
  started(run: TaskId): string | undefined;
  /** Every run that was in a decided outbox, with the id of its schedule. */
  readonly runs: ReadonlyMap<TaskId, TaskId>;
  /** Whether a later tick has asked to replace the run, or nothing is known about the run. */
  mayBeReplaced(run: TaskId): boolean;
  /** Whether the run was decided as failed, and so has no register. */
  isFailed(run: TaskId): boolean;
}

/** Two consecutive revisions of one schedule. `record` holds the later one. */
interface Change {
  readonly cluster: Cluster;
  readonly name: string;
  readonly record: TaskRecord;
  /** The epoch of the earlier one. */
  readonly epoch: number;
  readonly before: Schedule;
  readonly after: Schedule;
}

/**
 * `isForgotten`: a quorum of the record's voters lost their disks, so no guarantee applies.
 * `isOver`: the run was closed or given up.
 * `isRunning`: its command runs on a node that has not been removed.
 */
export function createScheduleBook(
  cluster: Cluster,
  isForgotten: (id: TaskId) => boolean,
  isOver: (id: TaskId) => boolean,
  isRunning: (id: TaskId) => boolean,
): ScheduleBook {
  const revisions = new Map<string, TaskRecord>();
  const runs = new Map<TaskId, TaskId>();
  /** The first revision with each run, and each schedule's last one that replaces its runs. */
  const decidedIn = new Map<TaskId, number>();
  const replacingIn = new Map<TaskId, number>();
  const failed = new Set<TaskId>();
  const runOfTick = new Map<string, TaskId>();

  function doubledTick(record: TaskRecord, schedule: Schedule): string | undefined {
    const { outbox, createdAt, isReplacing } = schedule;
    const { rev } = record.decided.value;
    if (isReplacing) replacingIn.set(record.id, Math.max(rev, replacingIn.get(record.id) ?? 0));
    for (const run of outbox?.runs ?? []) {
      const id = runId(sha256, outbox!, run);
      runs.set(id, record.id);
      if (outbox?.failure !== undefined) failed.add(id);
      decidedIn.set(id, Math.min(rev, decidedIn.get(id) ?? rev));
      if (isAlways(schedule.definition) || outbox?.spec.isManualRun) continue;
      // A schedule that is deleted and created again is another schedule.
      const tick = `${record.id} ${createdAt} ${nominalOf(schedule, run.scheduledAt)} ${run.node}`;
      const first = runOfTick.get(tick) ?? id;
      runOfTick.set(tick, first);
      // A backfill cannot see a run that no node can read.
      if (first !== id && !isUnreadable(cluster, first))
        return `the runs ${first} and ${id} are for one tick (I17)`;
    }
    return undefined;
  }

  /** The node of each `@always` run, by schedule. */
  const keptRuns = new Map<string, Map<TaskId, string | undefined>>();

  function secondRun({ id, decided }: TaskRecord, { definition, outbox, createdAt }: Schedule) {
    if (!isAlways(definition) || outbox === undefined || outbox.failure !== undefined)
      return undefined;
    const key = `${id} ${createdAt}`;
    const known = keptRuns.get(key) ?? new Map<TaskId, string | undefined>();
    keptRuns.set(key, known);
    for (const run of outbox.runs) {
      const next = runId(sha256, outbox, run);
      for (const [other, node] of known) {
        const isEarlier = other !== next && decidedIn.get(other)! < decided.value.rev;
        if (!known.has(next) && isEarlier && node === run.node && !isOver(other))
          return `the run ${next} was decided before ${other} had ended (I36)`;
      }
      known.set(next, run.node);
    }
    return undefined;
  }

  const overlaps = createOverlapRule((id) => isRunning(id) && !isOver(id));

  function changeFault(name: string, from?: TaskRecord, to?: TaskRecord): string | undefined {
    const [before, after] = [valueIn(from, "schedule"), valueIn(to, "schedule")];
    if (!from || !to || before === undefined || after === undefined) return undefined;
    const change = { cluster, name, record: to, epoch: from.decided.epoch, before, after };
    return staleRun(change) ?? earlyTick(change) ?? lostTick(change);
  }

  return {
    runs,
    isFailed: (run) => failed.has(run),
    started(run) {
      const later = overlaps.successorOf(run);
      if (later === undefined || isOver(run) || isForgotten(runs.get(run)!)) return undefined;
      return `its schedule has decided the later run ${later} (I58)`;
    },
    mayBeReplaced(run) {
      const schedule = runs.get(run);
      if (schedule === undefined || isForgotten(schedule) || overlaps.isOutwaited(run)) return true;
      return (
        overlaps.mayBeStranded(run) ||
        (replacingIn.get(schedule) ?? -1) >= (decidedIn.get(run) ?? 0)
      );
    },
    stored(record) {
      const { named } = record.decided.spec;
      if (named?.kind !== "schedule") return undefined;
      const { rev } = record.decided.value;
      const keyOf = (revision: number): string => `${record.id} ${record.origin} ${revision}`;
      if (revisions.has(keyOf(rev)) && !isForgotten(record.id)) return undefined;
      revisions.set(keyOf(rev), record);
      const schedule = valueIn(record, "schedule");
      const fault =
        changeFault(named.name, revisions.get(keyOf(rev - 1)), record) ??
        changeFault(named.name, record, revisions.get(keyOf(rev + 1))) ??
        (schedule &&
          (doubledTick(record, schedule) ??
            secondRun(record, schedule) ??
            overlaps.decided(record, schedule) ??
            overlaps.retried(record, schedule)));
      if (isForgotten(record.id)) return undefined;
      return fault && `revision ${rev} of the schedule ${named.name}: ${fault}`;
    },
  };
}

/** I58. Runs on every node are left out, because each node has its own. */
function createOverlapRule(isGoing: (run: TaskId) => boolean) {
  /** By schedule, the outboxes that were decided under a policy against overlap. */
  const outboxes = new Map<string, Map<TaskId, { rev: number; outbox: Outbox }>>();
  const seen = new Set<TaskId>();
  const outwaited = new Set<TaskId>();
  const successors = new Map<TaskId, TaskId>();
  const turns = new Set<string>();
  const pinned = new Set<TaskId>();
  function notePinned(outbox: Outbox): void {
    for (const run of outbox.runs) if (run.node) pinned.add(runId(sha256, outbox, run));
  }
  return {
    /** A schedule that must not overlap cancels a run that waits for a lost node. */
    mayBeStranded: (run: TaskId) => pinned.has(run),
    /** A retry takes its turn only if no run is going. Runs on several nodes may go together. */
    retried({ id, decided }: TaskRecord, { retryingUntil, createdAt }: Schedule) {
      const turn = `${id} ${retryingUntil}`;
      if (retryingUntil === undefined || turns.has(turn)) return undefined;
      turns.add(turn);
      for (const [other, { rev, outbox }] of outboxes.get(`${id} ${createdAt}`) ?? []) {
        if (rev >= decided.value.rev || outbox.runs.some(({ node }) => node)) continue;
        if (retryingUntil - outbox.createdAt >= outwaitedMs) outwaited.add(other);
        else if (isGoing(other)) return `a retry was allowed while ${other} ran (I58)`;
      }
      return undefined;
    },
    isOutwaited: (run: TaskId) => outwaited.has(run),
    /** A run that was decided after this one, and before its time limit. */
    successorOf: (run: TaskId) => successors.get(run),
    decided({ id, decided }: TaskRecord, { definition, outbox, createdAt }: Schedule) {
      const [run] = outbox?.runs ?? [];
      if (isAlways(definition) || !outbox || !run) return undefined;
      notePinned(outbox);
      const next = runId(sha256, outbox, run);
      // An edit of the policy keeps the outbox that was decided before it.
      if (seen.has(next)) return undefined;
      seen.add(next);
      if (definition.overlap === "allow" || definition.nodes === "all") return undefined;
      const known = outboxes.get(`${id} ${createdAt}`) ?? new Map();
      outboxes.set(`${id} ${createdAt}`, known);
      const { rev } = decided.value;
      const earlier = [...known].filter(([, other]) => other.rev < rev);
      for (const each of outbox.runs) known.set(runId(sha256, outbox, each), { rev, outbox });
      for (const [other, { outbox: own }] of earlier) {
        // No run takes that long, but a clock can jump.
        if (outbox.createdAt - own.createdAt >= outwaitedMs) outwaited.add(other);
        else if (isGoing(other)) return `the run ${next} was decided while ${other} ran (I58)`;
        else successors.set(other, next);
      }
      return undefined;
    },
  };
}

/** The nominal times in (after, until] at which the schedule is due. */
export function dueTicks(name: string, schedule: Schedule, until: number): readonly number[] {
  if (schedule.paused) return [];
  const timetable = createSimCalendar(false).timetable(timingOf(name, schedule));
  return firstTicks(ticksOf(schedule, timetable), schedule.cursor.wall, until, Infinity);
}

/**
 * A tick that is over a minute old has started, or was skipped by its policy, or the machine knows
 * that the channel `ops` has been told since a run last ended.
 */
export function silenceFault(
  { disk, clock }: Machine,
  tasks: TaskBook,
  id: TaskId,
): string | undefined {
  const record = disk().get("task", id);
  const [name, schedule] = [record.decided.spec.named.name, valueIn(record, "schedule")];
  const until = clock.now() - 60_000;
  const runs = disk()
    .rows("task")
    .map(([, run]) => run)
    .filter((run) => run.decided.spec.schedule?.name === name);
  const started = runs.filter((run) => tasks.of(run.id).runs.length > 0);
  const waiting = runs
    .filter((run) => !started.includes(run))
    .map((run) => run.decided.spec.schedule.at);
  const workedAt = Math.max(0, ...started.map(finishedAt));
  const tick = [...waiting, ...dueTicks(name, schedule, until)].find(
    (at) => at > workedAt && at <= until,
  );
  const receipt = receiptOf(record, alarmReceipt, "ops");
  const isTold = deliveryState(receipt) === "delivered" && receipt.since >= workedAt;
  return tick === undefined || isTold
    ? undefined
    : `nobody was told that ${tick} has not started (I34)`;
}

/** How much earlier than its nominal time a tick may be due on some machine. */
function leadMs({ definition }: Schedule): number {
  return definition.timezone === disputedZone ? disputedOffsetMs : 0;
}

/** Every interval in the disputed zone is a multiple of 3 s. */
function nominalOf(schedule: Schedule, instant: number): number {
  return instant % 3_000 === 0 ? instant : instant + leadMs(schedule);
}

function firedTicks({ before, after }: Change): readonly number[] {
  if (sameData(before.outbox, after.outbox)) return [];
  return (after.outbox?.runs ?? []).map(({ scheduledAt }) => scheduledAt);
}

function staleRun(change: Change): string | undefined {
  const { before, after } = change;
  const fired = firedTicks(change);
  if (fired.length === 0) return undefined;
  const mark = after.outbox?.spec.environment["DEFINITION"];
  const isCurrent =
    sameData(before.definition, after.definition) &&
    mark === before.definition.task.environment["DEFINITION"];
  if (!isCurrent) return `it starts a run of ${mark}, which had been replaced (I18)`;
  // A backfill runs while the schedule is paused.
  const isPaused = before.paused && fired.some((tick) => !before.queue.includes(tick));
  return isPaused ? "it starts a run although it was paused (I18)" : undefined;
}

function earlyTick({ cluster, record, epoch, before, after }: Change): string | undefined {
  const isByUser =
    before.updatedBy !== after.updatedBy || !sameData(before.backfilled, after.backfilled);
  if (isByUser || after.cursor.wall <= before.cursor.wall) return undefined;
  const time = after.cursor.wall - leadMs(after);
  // The voters may have changed before this revision reached a disk.
  const isDue = record.chain
    .slice(Math.min(epoch, record.decided.epoch))
    .some((each) => hasCome(cluster, { ...record, chain: [each] }, time));
  return isDue ? undefined : "it handles a tick whose time has not come (I19)";
}

function lostTick(change: Change): string | undefined {
  const { name, before, after } = change;
  const passed = dueTicks(name, before, after.cursor.wall);
  const waiting = before.queue.map((tick) => nominalOf(before, tick));
  const kept = new Set([...after.queue, ...firedTicks(change)].map((at) => nominalOf(after, at)));
  const isRecorded = (tick: number): boolean =>
    after.skipped.some(({ from, to }) => from <= tick && tick <= to + leadMs(after));
  const lost = [...waiting, ...passed].find((tick) => !kept.has(tick) && !isRecorded(tick));
  return lost === undefined ? undefined : `the tick ${lost} has no run and no reason (I21)`;
}
