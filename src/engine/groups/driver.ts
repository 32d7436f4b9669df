import { supports } from "../../core/features.ts";
import { unended } from "../../core/group/dependency.ts";
import { isGroup } from "../../core/group/plan.ts";
import type { TaskId } from "../../core/ids.ts";
import { claimableInMs } from "../../core/task/claimable-at.ts";
import { type TaskRecord, votersOf } from "../../core/task/record.ts";
import type { Loop, Resettable } from "../base/lifecycle.ts";
import { errorMessage, type Session } from "../base/session.ts";
import { createTimerQueue, type TimerQueue } from "../base/timer-queue.ts";
import { createTurns, type Turns } from "../base/turns.ts";
import type { MemberStates } from "../query/member-states.ts";
import type { StartGate } from "../query/start-gate.ts";
import type { RecordChange } from "../replica/replica.ts";
import type { GroupAdvancer } from "./advancer.ts";
import { isTemporary } from "./availability.ts";
import type { Cascade } from "./cascade.ts";
import { propose, type ProposeDeps } from "./propose.ts";
import { mayBeReleased, release, type ReleaseDeps } from "./release.ts";

interface DriverDeps extends ReleaseDeps, ProposeDeps {
  readonly session: Session;
  readonly memberStates: MemberStates;
  readonly startGate: StartGate;
  readonly cascade: Cascade;
  readonly groupAdvancer: GroupAdvancer;
}

/**
 * Decides when this node advances each group and each task with dependencies. Their voters take
 * turns, so there is no coordinator to lose. @see docs/protocol.md#groups
 */
export interface GroupDriver extends Loop, Resettable {
  /** Resolves once the change that this node is making to the task, if any, is done. */
  settled(id: TaskId): Promise<void>;
  /** Call this if the group may have work that none of its own records announces. */
  wake(id: TaskId): void;
}

const retryMs = 250;
/** A group is also checked for what no record announces: new workers, and data that has arrived. */
const recheckMs = 2_000;
/**
 * How long the ends of members may pile up while the queue is long, so that they share a change.
 */
const batchMs = 500;
const queueMin = 16;
/** Changes in flight. More would delay the first without helping the last. */
const workingMax = 128;

interface State {
  readonly deps: DriverDeps;
  readonly timers: TimerQueue;
  readonly due: Set<TaskId>;
  readonly working: Map<TaskId, Promise<void>>;
  readonly turns: Turns;
  /** How many more members of a group may end before its queue needs refilling. */
  readonly slack: Map<TaskId, number>;
  cancelScan: (() => void) | undefined;
  isRunning: boolean;
}

export function createGroupDriver(deps: DriverDeps): GroupDriver {
  const state: State = {
    deps,
    timers: createTimerQueue(deps.ports.clock, (id) => wake(state, id)),
    due: new Set(),
    working: new Map(),
    turns: createTurns(deps),
    slack: new Map(),
    cancelScan: undefined,
    isRunning: false,
  };
  deps.replica.onPublished((change) => onPublished(state, change));
  function reset(): void {
    const { timers, due, turns, slack } = state;
    for (const each of [timers, due, turns, slack]) each.clear();
    state.cancelScan?.();
    if (state.isRunning) state.cancelScan = deps.ports.clock.after(retryMs, () => scan(state));
  }
  return {
    start() {
      state.isRunning = true;
      scan(state);
    },
    stop() {
      state.isRunning = false;
      reset();
    },
    reset,
    settled: async (id) => state.working.get(id),
    wake: (id) => wake(state, id),
  };
}

/** Finds the work in the records that were just loaded from the store. */
function scan(state: State): void {
  const { session, replica, ports } = state.deps;
  if (!session.isRecovered) {
    state.cancelScan = ports.clock.after(retryMs, () => scan(state));
    return;
  }
  const linked = [...replica.liveTasks()].filter(({ working }) => isLinked(working));
  for (const { id } of linked) wake(state, id);
  for (const id of replica.rows.groups()) {
    if (replica.removed.has(id) || replica.rows.hasUnendedMember(id)) wake(state, id);
  }
}

function isLinked({ decided: { spec } }: TaskRecord): boolean {
  return isGroup(spec) || spec.after !== undefined;
}

function onPublished(state: State, { record, before }: RecordChange): void {
  const { replica, groupAdvancer } = state.deps;
  const { id } = record;
  const { spec } = record.decided;
  if (isOver(record)) for (const dependent of replica.rows.dependentsOf(id)) wake(state, dependent);
  if (spec.member !== undefined && !record.removed)
    onMemberChange(state, record, spec.member.group);
  if (!isLinked(record)) return;
  state.turns.forget(id);
  state.slack.delete(id);
  if (isOver(record)) groupAdvancer.forget(id);
  if (isGroup(spec)) reconsiderMembers(state, record, isPaused(before) && !isPaused(record));
  wake(state, id);
}

function onMemberChange(state: State, member: TaskRecord, group: TaskId): void {
  const { replica } = state.deps;
  const { value } = member.decided;
  if (replica.live(group) === undefined) {
    // It may have been left behind by a group that was given up or removed.
    if (!isOver(member) || replica.removed.has(group)) wake(state, group);
  } else if (member.decided.spec.member?.gang) wake(state, group);
  else if (isOver(member) || (value.phase === "OPEN" && value.n > 0)) onMemberEnd(state, group);
}

function isPaused(record: TaskRecord | undefined): boolean {
  return record?.decided.value.phase === "OPEN" && record.decided.value.paused;
}

/**
 * Requeues the members that their group has let go: all after a resume, or those with a new place.
 */
function reconsiderMembers(state: State, { decided }: TaskRecord, isResumed: boolean): void {
  const { replica, picker, memberStates } = state.deps;
  const { progress } = decided.spec;
  for (const member of progress?.active ?? []) {
    if (progress === undefined || (!isResumed && member[4] === 0)) continue;
    const id = memberStates.idOf(progress, member);
    picker.reconsider(id);
    const nested = replica.live(id)?.published;
    if (nested === undefined || !isGroup(nested.decided.spec)) continue;
    reconsiderMembers(state, nested, isResumed);
    wake(state, id);
  }
}

function onMemberEnd(state: State, group: TaskId): void {
  const known = state.slack.get(group);
  const slack = known ?? Math.floor(queuedIn(state.deps, group) / 2);
  state.slack.set(group, slack - 1);
  if (slack <= 0) wake(state, group);
  else if (known === undefined) wakeIn(state, group, batchMs);
}

/** The members that wait for a worker, if there are many. */
function queuedIn({ replica, memberStates }: DriverDeps, group: TaskId): number {
  const progress = replica.live(group)?.published?.decided.spec.progress;
  if (progress === undefined || progress.active.length < queueMin) return 0;
  const stateOf = memberStates.snapshot(progress);
  return progress.active.filter((member) => stateOf(member).kind === "waiting").length;
}

function wakeIn({ deps, timers }: State, id: TaskId, delayMs: number): void {
  timers.forget(id);
  timers.at(deps.ports.clock.now() + delayMs, id);
}

function wake(state: State, id: TaskId): void {
  const { session, replica, members, options } = state.deps;
  if (!state.isRunning) return;
  if (session.phase !== "ready" || !session.isRecovered || session.isSyncing)
    return wakeIn(state, id, retryMs);
  const record = replica.live(id)?.published;
  if (record !== undefined && !isOver(record)) {
    const voters = votersOf(record);
    if (!voters.includes(options.nodeId) || !hasWork(state.deps, record)) return;
    if (members.whyUndecided(voters) !== undefined) return wakeIn(state, id, recheckMs);
    const waitMs = state.turns.inMs(id, voters.filter(members.isAlive));
    if (waitMs > 0) return wakeIn(state, id, waitMs);
  } else if (replica.rows.membersOf(id).length === 0) return state.timers.forget(id);
  state.due.add(id);
  // After the current write has been published in full, so that one change covers all its records.
  if (state.due.size === 1) void Promise.resolve().then(() => workOnDue(state));
}

function isOver({ decided, forced, removed }: TaskRecord): boolean {
  return decided.value.phase === "CLOSED" || forced || removed;
}

function hasWork(deps: DriverDeps, { decided: { spec, value } }: TaskRecord): boolean {
  if (value.phase !== "OPEN" || !supports(spec, deps.options.features)) return false;
  return unended(spec).length > 0 ? mayBeReleased(deps, spec) : isGroup(spec);
}

function workOnDue(state: State): void {
  const { deps, due, working } = state;
  for (const id of due) {
    if (working.size >= workingMax) return;
    if (working.has(id)) continue;
    due.delete(id);
    const work = workOn(state, id)
      .catch((error: unknown) => {
        const level = isTemporary(error) ? "debug" : "warn";
        deps.ports.log[level]("could not advance a group or dependent", {
          task: id,
          reason: errorMessage(error),
        });
        return retryMs;
      })
      .then((againInMs) => {
        working.delete(id);
        state.turns.forget(id);
        if (againInMs !== undefined && state.isRunning) wakeIn(state, id, againInMs);
        workOnDue(state);
      });
    working.set(id, work);
  }
}

/** Returns when to look at the task again, in milliseconds, if no record will announce that. */
async function workOn(state: State, id: TaskId): Promise<number | undefined> {
  const { deps } = state;
  const { replica, ports, members, startGate, groupAdvancer } = deps;
  state.slack.delete(id);
  const record = replica.live(id)?.published ?? (await replica.fetch(id));
  if (record === undefined) return undefined;
  if (isOver(record)) return cleanUp(deps, record);
  if (!hasWork(deps, record)) return undefined;
  const backoffMs = retryMs * (0.5 + ports.random.float());
  const { spec } = record.decided;
  if (unended(spec).length > 0) {
    const proposal = await release(deps, record);
    if (proposal === undefined) return recheckMs;
    return (await propose(deps, record, proposal)) === undefined ? backoffMs : undefined;
  }
  if (spec.progress === undefined && startGate.blocker(record)?.kind !== "group") {
    const delayMs = claimableInMs(record, { now: ports.clock.now(), time: members.time });
    return delayMs > 0 ? delayMs : recheckMs;
  }
  return (await groupAdvancer.advance(record)) ? pace(state, id) : backoffMs;
}

async function cleanUp(deps: DriverDeps, group: TaskRecord): Promise<number | undefined> {
  const { cascade, replica, members } = deps;
  // Its key may have created another group with this id, whose members have arrived first.
  if (group.decided.spec.key !== undefined && replica.isOver(group.id, members.time(), true))
    return undefined;
  if (group.removed) await cascade.remove(group.id);
  const orphans = cascade.orphansOf(group);
  cascade.cancel(orphans);
  return orphans.length > 0 ? recheckMs : undefined;
}

/** The time until a member's retry is due, because the member may then need a place. */
function pace({ deps, slack }: State, id: TaskId): number | undefined {
  const { replica, memberStates, ports, members } = deps;
  const progress = replica.live(id)?.published?.decided.spec.progress;
  if (progress === undefined) return undefined;
  const stateOf = memberStates.snapshot(progress);
  const clocks = { now: ports.clock.now(), time: members.time };
  const delaysMs = progress.active.flatMap((member) => {
    const record =
      stateOf(member).kind === "delayed" &&
      replica.live(memberStates.idOf(progress, member))?.published;
    return record ? claimableInMs(record, clocks) : [];
  });
  return Math.min(slack.has(id) ? batchMs : recheckMs, ...delaysMs);
}
