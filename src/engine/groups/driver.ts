import { supports } from "../../core/features.ts";
import type { TaskId } from "../../core/ids.ts";
import { type TaskRecord, votersOf, hasBegun } from "../../core/record/record.ts";
import { unended } from "../../core/spec/dependency.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import { claimableInMs } from "../../core/task/claimable-at.ts";
import { finishedAt, mayHaveFreedKey } from "../../core/task/leaves-at.ts";
import { runsPoolSuffix } from "../../core/task/permit-rule.ts";
import type { Loop, Resettable } from "../base/lifecycle.ts";
import { errorMessage, isCaughtUp, type Session } from "../base/session.ts";
import { createTurns, type Turns } from "../base/turns.ts";
import { type AgainInMs, createWorkQueue, type WorkQueue } from "../base/work-queue.ts";
import type { MemberStates } from "../query/member-states.ts";
import type { Stalls } from "../query/stalls.ts";
import type { StartGate } from "../query/start-gate.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { RecordChange } from "../replica/replica.ts";
import type { GroupAdvancer } from "./advancer.ts";
import { causeOf, isTemporary } from "./availability.ts";
import type { Cascade } from "./cascade.ts";
import { propose, type ProposeDeps } from "./propose.ts";
import { mayBeReleased, release, type ReleaseDeps } from "./release.ts";

interface DriverDeps extends ReleaseDeps, ProposeDeps {
  readonly session: Session;
  readonly memberStates: MemberStates;
  readonly startGate: StartGate;
  readonly stalls: Stalls;
  readonly named: NamedIndex;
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
/** How long a reopened group waits for the node that retried it to store the next round's plan. */
const planWaitMs = 5_000;
const queueMin = 16;
/** Changes in flight. More would delay the first without helping the last. */
const workingMax = 128;

interface State {
  readonly deps: DriverDeps;
  readonly queue: WorkQueue<TaskId>;
  readonly turns: Turns;
  /** How many more members of a group may end before its queue needs refilling. */
  readonly slack: Map<TaskId, number>;
  /** When this node first saw a group wait for that plan (monotonic). */
  readonly reopenedAt: Map<TaskId, number>;
}

export function createGroupDriver(deps: DriverDeps): GroupDriver {
  const queue = createWorkQueue<TaskId>(deps, {
    name: "groups",
    concurrency: workingMax,
    scan: () => scan(state),
    work: (id) => workInTurn(state, id),
    onError(error, task) {
      if (isTemporary(error)) deps.stalls.note(task, causeOf(error));
      const level = isTemporary(error) ? "debug" : "warn";
      const reason = errorMessage(error);
      deps.ports.log[level]("could not advance a group or dependent", { task, reason });
      return retryMs;
    },
  });
  const state: State = {
    deps,
    queue,
    turns: createTurns(deps),
    slack: new Map(),
    reopenedAt: new Map(),
  };
  deps.named.onChange("pool", (name) => {
    if (!name.endsWith(runsPoolSuffix)) return;
    for (const [id] of deps.named.get("pool", name)?.permits ?? []) queue.add(id);
  });
  deps.replica.onPublished((change) => onPublished(state, change));
  return {
    start: queue.start,
    stop: queue.stop,
    reset() {
      queue.reset();
      state.turns.clear();
      state.slack.clear();
      state.reopenedAt.clear();
    },
    settled: queue.settled,
    wake: queue.add,
  };
}

function scan({ deps: { replica }, queue }: State): void {
  for (const { id, working } of replica.liveTasks()) if (isLinked(working)) queue.add(id);
  for (const id of replica.rows.groups()) {
    if (replica.removed.has(id) || replica.rows.hasUnendedMember(id)) queue.add(id);
  }
}

function isLinked({ decided: { spec } }: TaskRecord): boolean {
  return isGroup(spec) || spec.after !== undefined;
}

function onPublished(state: State, { record, before }: RecordChange): void {
  const { replica, groupAdvancer } = state.deps;
  const { id } = record;
  const { spec } = record.decided;
  if (isOver(record)) for (const other of replica.rows.dependentsOf(id)) state.queue.add(other);
  if (spec.member !== undefined && !record.removed)
    onMemberChange(state, record, spec.member.group);
  if (!isLinked(record)) return;
  state.turns.forget(id);
  state.slack.delete(id);
  if (isOver(record)) groupAdvancer.forget(id);
  if (isOver(record) || hasBegun(record.decided)) state.reopenedAt.delete(id);
  if (isGroup(spec)) reconsiderMembers(state, record, isPaused(before) && !isPaused(record));
  state.queue.add(id);
}

function onMemberChange(state: State, member: TaskRecord, group: TaskId): void {
  const { replica } = state.deps;
  const { value } = member.decided;
  if (replica.live(group) === undefined) {
    // It may have been left behind by a group that was given up or removed.
    if (!isOver(member) || replica.removed.has(group)) state.queue.add(group);
  } else if (member.decided.spec.member?.gang) state.queue.add(group);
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
    state.queue.add(id);
  }
}

function onMemberEnd(state: State, group: TaskId): void {
  const known = state.slack.get(group);
  const slack = known ?? Math.floor(queuedIn(state.deps, group) / 2);
  state.slack.set(group, slack - 1);
  if (slack <= 0) state.queue.add(group);
  else if (known === undefined) state.queue.addIn(group, batchMs);
}

/** The members that wait for a worker, if there are many. */
function queuedIn({ replica, memberStates }: DriverDeps, group: TaskId): number {
  const progress = replica.live(group)?.published?.decided.spec.progress;
  if (progress === undefined || progress.active.length < queueMin) return 0;
  const stateOf = memberStates.snapshot(progress);
  return progress.active.filter((member) => stateOf(member).kind === "waiting").length;
}

function workInTurn(state: State, id: TaskId): AgainInMs | Promise<AgainInMs> {
  const { session, replica, members, options } = state.deps;
  const task = replica.live(id);
  if (!isCaughtUp(session) || task?.isHandingOver === true) return retryMs;
  const record = task?.published;
  if (record !== undefined && !isOver(record)) {
    const voters = votersOf(record);
    if (!voters.includes(options.nodeId) || !hasWork(state.deps, record)) return undefined;
    if (members.whyUndecided(voters) !== undefined) return recheckMs;
    const waitMs = state.turns.inMs(id, voters.filter(members.isAlive));
    if (waitMs > 0) return waitMs;
  } else if (replica.rows.membersOf(id).length === 0) return undefined;
  return workOn(state, id).finally(() => state.turns.forget(id));
}

function isOver({ decided, forced, removed }: TaskRecord): boolean {
  return decided.value.phase === "CLOSED" || forced || removed;
}

function hasWork(deps: DriverDeps, { decided: { spec, value } }: TaskRecord): boolean {
  if (value.phase !== "OPEN" || !supports(spec, deps.options.features)) return false;
  const isCancelled = spec.cancelledIn === value.n || spec.progress?.teardown === "cancelled";
  if (value.restored && !isCancelled) return false;
  return unended(spec).length > 0 ? mayBeReleased(deps, spec) : isGroup(spec);
}

/** Returns when to look at the task again, in milliseconds, if no record will announce that. */
async function workOn(state: State, id: TaskId): Promise<AgainInMs> {
  const { deps } = state;
  const { replica, ports, groupAdvancer } = deps;
  state.slack.delete(id);
  const record = replica.live(id)?.published ?? (await replica.fetch(id));
  if (record === undefined) return undefined;
  if (isOver(record)) return cleanUp(deps, record);
  if (!hasWork(deps, record)) return undefined;
  const backoffMs = retryMs * (0.5 + ports.random.float());
  const { spec } = record.decided;
  if (unended(spec).length > 0) {
    const proposal = await release(deps, record);
    deps.stalls.note(id, undefined);
    if (proposal === undefined) return recheckMs;
    return (await propose(deps, record, proposal)) === undefined ? backoffMs : undefined;
  }
  const waitMs = beginsInMs(state, record);
  if (waitMs > 0) return waitMs;
  return (await groupAdvancer.advance(record)) ? pace(state, id) : backoffMs;
}

/** The time until a group may begin its round, or until it should be checked again. */
function beginsInMs({ deps, reopenedAt }: State, group: TaskRecord): number {
  const { ports, members, startGate } = deps;
  const { spec, value } = group.decided;
  if (hasBegun(group.decided) || (spec.progress && spec.cancelledIn === value.n)) return 0;
  if (startGate.blocker(group)?.kind !== "group") {
    const delayMs = claimableInMs(group, { now: ports.clock.now(), time: members.time });
    return delayMs > 0 ? delayMs : recheckMs;
  }
  if (spec.progress === undefined || spec.progress.plannedRound === value.n) return 0;
  const since = reopenedAt.get(group.id) ?? ports.clock.monotonic();
  reopenedAt.set(group.id, since);
  return Math.ceil(since + planWaitMs - ports.clock.monotonic());
}

async function cleanUp(deps: DriverDeps, group: TaskRecord): Promise<AgainInMs> {
  const { cascade, replica, members } = deps;
  // Its key may have created another group with this id, whose members have arrived first.
  const mayBeReplaced = group.removed
    ? replica.isOver(group.id, members.time(), true)
    : mayHaveFreedKey(finishedAt(group), members.time());
  if (group.decided.spec.key !== undefined && mayBeReplaced) return undefined;
  if (group.removed) await cascade.remove(group.id);
  const orphans = cascade.orphansOf(group);
  for (const orphan of orphans) cascade.stop(orphan, "cancel");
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
  const leftMs = Math.ceil((progress.deadline ?? 0) - members.time());
  return Math.min(slack.has(id) ? batchMs : recheckMs, leftMs > 0 ? leftMs : Infinity, ...delaysMs);
}
