import { describeCounts } from "../../../src/core/group/counts.ts";
import { hasTags } from "../../../src/core/placement/eligible.ts";
import { quorum } from "../../../src/core/register/value.ts";
import { isFinal } from "../../../src/core/task/state.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import { holderOf, keySpace, votersOf, type Cluster } from "../cluster.ts";
import { needsLostRecord } from "../data/records.ts";
import type { Machine } from "../host/machine.ts";
import { lacksCleanup } from "./cleanup-judge.ts";
import {
  isBeyondRepair,
  isUnreadable,
  lacksQuorum,
  recordOf,
  unreadableCleanups,
  unreadableMembers,
} from "./copies.ts";
import { leakFault, mayAwaitPool } from "./pool-rules.ts";
import { sleepingVoterFault } from "./sleep-rule.ts";
import { runsNow } from "./start-rules.ts";
import type { TaskBook } from "./task-facts.ts";

/** What each machine answers once faults are over. */
export interface Rest {
  readonly cluster: Cluster;
  readonly tasks: TaskBook;
  readonly decidedRuns: readonly string[];
  /** All machines, with all tasks that they list. */
  readonly lists: ReadonlyMap<Machine, readonly TaskView[]>;
}

/** What has not come to its end (I10); undefined where everything has. */
export function restFault(rest: Rest): string | undefined {
  for (const rule of [
    unequalLists,
    unfinishedTask,
    runningOn,
    forgottenTask,
    missingRun,
    missingCleanup,
    risenTask,
    leakedPermit,
    () => sleepingVoterFault(rest.cluster),
  ]) {
    const fault = rule(rest);
    if (fault !== undefined) return fault;
  }
  return undefined;
}

/**
 * After an orderly change, no task is HELD, and no open record on the machine's disk names a voter
 * that is gone (I15). That includes the key space.
 */
export function strandedFault(
  cluster: Cluster,
  machine: Machine,
  listed: readonly TaskView[],
): string | undefined {
  const held = listed.find(({ state }) => state === "HELD");
  if (held !== undefined) return `${held.id} is HELD: ${held.reason ?? ""}`;
  const open = listed.filter(({ state }) => !isFinal(state)).map(({ id }) => id);
  const orphan = [...open, keySpace].find((id) => {
    const record = machine.disk().get("task", id);
    return record === undefined || votersOf(cluster, record).includes(undefined);
  });
  return orphan && `${orphan} still has a voter that was removed`;
}

function unequalLists({ lists, cluster }: Rest): string | undefined {
  const [first, ...others] = [...lists].map(([{ name }, tasks]) => ({
    name,
    facts: factsOf(tasks),
  }));
  if (first === undefined) return undefined;
  for (const { name, facts } of others) {
    const ids = [...first.facts.keys(), ...facts.keys()];
    // Only the node that has the damage knows that nothing can be decided.
    const id = ids.find(
      (one) =>
        first.facts.get(one) !== facts.get(one) &&
        !isStuckOnDamage(cluster, one) &&
        !isJustDue(cluster, one),
    );
    if (id === undefined) continue;
    const [one, other] = [first.facts, facts].map((all) => all.get(id) ?? "nothing");
    return `${first.name} says of ${id}: ${one}, and ${name}: ${other}`;
  }
  return undefined;
}

/**
 * Clocks that were fast can leave a run that falls due every second for an hour. Each gets as long
 * as clocks may differ.
 */
function isJustDue(cluster: Cluster, id: string): boolean {
  const { notBefore = 0 } = recordOf(cluster, id)?.decided.spec ?? {};
  return cluster.machines.some(({ clock }) => Math.abs(clock.now() - notBefore) < 2_000);
}

function isStuckOnDamage(cluster: Cluster, id: string): boolean {
  return isBeyondRepair(cluster, id) || unreadableMembers(cluster, id).length > 0;
}

/** What every node must say alike of a task, by its id. */
function factsOf(tasks: readonly TaskView[]): ReadonlyMap<string, string> {
  return new Map(
    tasks.map(({ id, state, attempt, exitCode, signal, group }) => [
      id,
      `${state}, attempt ${attempt}, ${group ? describeCounts(group) : (exitCode ?? signal ?? "no code")}`,
    ]),
  );
}

/** An open task that could end; the lists need not have any that have ended. */
export function unfinishedTask({ cluster, lists }: Rest): string | undefined {
  for (const [machine, tasks] of lists) {
    const open = tasks.find(
      (task) =>
        !isFinal(task.state) &&
        !isJustDue(cluster, task.id) &&
        !mayStay(task, machine, cluster, lists) &&
        !(
          task.state === "WAITING" &&
          task.pool &&
          mayAwaitPool(cluster, machine, task.pool, tasks)
        ),
    );
    if (open !== undefined) {
      return `${machine.name} says that ${open.id} is ${open.state}: ${open.reason ?? ""}`;
    }
  }
  return undefined;
}

/** Whether a task waits for something that will not come, or not now. */
function mayStay(
  view: TaskView,
  machine: Machine,
  cluster: Cluster,
  lists: Rest["lists"],
): boolean {
  const { id, state, notBefore, group, after } = view;
  if (state === "PAUSED" || isBeyondRepair(cluster, id)) return true;
  // A user may have wished for any time; the pause between two attempts ends soon.
  if (state === "SCHEDULED") return notBefore !== null || isPackOfUnreadable(cluster, id);
  const open = (lists.get(machine) ?? []).filter((task) => !isFinal(task.state));
  // Each open task is judged itself, so it excuses those that wait for it (I25).
  const isAwaited = (task: TaskView): boolean =>
    task.parent === id ||
    task.cleanupOf?.id === id ||
    after.some((each) => each.id === task.id && !each.ended);
  if (awaitsUnreadable(view, machine, cluster) || awaitsLostRound(cluster, id)) return true;
  if (state !== "HELD" && (group !== null || state === "BLOCKED")) return open.some(isAwaited);
  if (
    state === "WAITING" &&
    (needsLostRecord(cluster, id) || awaitsStuckGroup(view, cluster, open))
  )
    return true;
  return cannotStart(view, machine, cluster, lists) || isBehindStuckGang(view, cluster, open);
}

/** A pack reads its items from its group. */
function isPackOfUnreadable(cluster: Cluster, id: string): boolean {
  const member = recordOf(cluster, id)?.decided.spec.member;
  return member?.pack !== undefined && isUnreadable(cluster, member.group);
}

function awaitsStuckGroup(view: TaskView, cluster: Cluster, open: readonly TaskView[]): boolean {
  const { id, parent, attempt } = view;
  if (parent === null) return false;
  // A further attempt needs a place, which a stuck group cannot grant and a stuck member keeps.
  const keepsPlace = (task: TaskView): boolean =>
    task.id === parent
      ? task.state === "HELD"
      : task.parent === parent && (task.state !== "WAITING" || isBeyondRepair(cluster, task.id));
  if (attempt > 0 && (isBeyondRepair(cluster, parent) || open.some(keepsPlace))) return true;
  return isCancelledByStuckGroup(cluster, id);
}

/** The cancellation of a group keeps its members from starting, and only its voters end them. */
function isCancelledByStuckGroup(cluster: Cluster, id: string): boolean {
  const member = recordOf(cluster, id)?.decided.spec.member;
  if (member === undefined) return false;
  const isCancelled = recordOf(cluster, member.group)?.decided.spec.cancelledIn === member.round;
  if (isCancelled && isBeyondRepair(cluster, member.group)) return true;
  return isCancelledByStuckGroup(cluster, member.group);
}

function cannotStart(
  { id, state, type, tags, parent }: TaskView,
  machine: Machine,
  cluster: Cluster,
  lists: Rest["lists"],
): boolean {
  const record = machine.disk().get("task", id);
  if (state === "HELD") {
    if (cluster.history.isRecovering) return false; // I33
    const voters = record === undefined ? [] : votersOf(cluster, record);
    return voters.filter((voter) => voter !== undefined).length < quorum(voters.length);
  }
  const spec = record?.decided.spec;
  const able = [...lists.keys()]
    .filter((node) => node.types.some((name) => name === type) && hasTags(tags, new Set(node.tags)))
    .filter(({ name }) => name === (spec?.environment["HERE"] ?? name));
  const gang = record?.decided.spec.member?.gang;
  // A gang that cannot start must hold no slot, so only a waiting member is excused (I29).
  if (gang === undefined || state !== "WAITING") return able.length === 0;
  const isStuck = (task: TaskView): boolean =>
    (task.id === parent || task.parent === parent) && task.state === "HELD";
  return able.length < gang.size || lists.get(machine).some(isStuck);
}

/**
 * Other nodes cannot tell that a waiting gang can never start, so they keep their slots for it.
 * That can hold up the gangs after it, and the tasks whose every node has a member in its slots.
 */
function isBehindStuckGang(view: TaskView, cluster: Cluster, open: readonly TaskView[]): boolean {
  const isInGang = ({ id, parent }: TaskView): boolean =>
    parent !== null && recordOf(cluster, id)?.decided.spec.member?.gang !== undefined;
  const members = open.filter(isInGang);
  const stuck = members.flatMap(({ id, parent }) =>
    isBeyondRepair(cluster, id) || isStuckOnDamage(cluster, parent) ? parent : [],
  );
  // Nor can they tell that a claim without a quorum has given its slot back.
  const isUndecidable = ({ id, state, node }: TaskView): boolean =>
    state === "HELD" && node !== null && lacksQuorum(cluster, id);
  if (isInGang(view) && (stuck.length > 0 || open.some(isUndecidable))) return true;
  const reserved = members.filter(
    ({ state, parent }) => state === "CLAIMED" && stuck.includes(parent),
  );
  const able = cluster.machines.filter(({ tags }) => hasTags(view.tags, new Set(tags)));
  return able.some(({ name }) => reserved.some(({ node }) => node === name));
}

/**
 * A group or dependent waits for a record that no node can read. A voter that has the damaged copy
 * must say so (I25).
 */
function awaitsUnreadable(view: TaskView, machine: Machine, cluster: Cluster): boolean {
  const { id, after, group, state, reason } = view;
  if (group === null && state !== "BLOCKED") return false;
  const dependencies = after.flatMap((each) => (each.ended ? [] : each.id));
  const unreadable = [
    ...[id, ...dependencies].flatMap((each) => unreadableMembers(cluster, each)),
    ...dependencies.filter((each) => isUnreadable(cluster, each)),
    ...unreadableCleanups(cluster, id),
  ];
  const record = recordOf(cluster, id);
  const isVoter = record !== undefined && votersOf(cluster, record).includes(machine);
  const knows = isVoter && unreadable.some((each) => machine.disk().isDamaged("task", each));
  return unreadable.length > 0 && (!knows || /damaged/.test(reason ?? ""));
}

/** A dependent names a round of a retried group, and only a damaged copy had that round. */
function awaitsLostRound(cluster: Cluster, dependent: string): boolean {
  const { after = [] } = recordOf(cluster, dependent)?.decided.spec ?? {};
  const disks = cluster.machines.map(({ disk }) => disk());
  return after.some(
    ({ id, round = 0, ended }) =>
      ended === undefined &&
      disks.some((disk) => disk.wasDamaged("task", id)) &&
      disks.every((disk) => (disk.get("task", id)?.decided.value.n ?? 0) < round),
  );
}

function leakedPermit({ cluster, lists }: Rest): string | undefined {
  const faults = [...lists].map(([machine, listed]) => leakFault(cluster, machine, listed));
  return faults.find((fault) => fault !== undefined);
}

function runningOn({ tasks, cluster }: Rest): string | undefined {
  for (const facts of tasks.all()) {
    const [run] = runsNow(facts);
    if (run && !isJustDue(cluster, facts.id)) return `${facts.id} runs on ${run.machine.name}`;
  }
  return undefined;
}

/** A 201 holds for as long as a majority of the task's voters has its disks. */
function forgottenTask({ tasks, lists, cluster }: Rest): string | undefined {
  for (const [machine, listed] of lists) {
    const ids = new Set(listed.map(({ id }) => id));
    for (const { id, isRemovalAsked, voters: names } of tasks.all()) {
      const mayBeGone = isRemovalAsked || names === undefined || isUnreadable(cluster, id);
      if (mayBeGone || ids.has(id)) continue;
      const voters = names.map((name) => holderOf(cluster, name));
      const left = voters.filter((voter) => voter !== undefined);
      if (left.length >= quorum(voters.length)) return `${machine.name} forgot ${id}`;
    }
  }
  return undefined;
}

function missingRun({ decidedRuns, tasks, lists, cluster }: Rest): string | undefined {
  for (const [machine, listed] of lists) {
    const ids = new Set(listed.map(({ id }) => id));
    const mayBeGone = (id: string): boolean =>
      tasks.of(id).isRemovalAsked || isUnreadable(cluster, id);
    const missing = decidedRuns.find((id) => !ids.has(id) && !mayBeGone(id));
    if (missing !== undefined) return `${machine.name} lacks the decided run ${missing} (I20)`;
  }
  return undefined;
}

/** Unless one of the task's cleanups was removed by a user, or no node can read it. */
function missingCleanup({ lists, tasks, cluster }: Rest): string | undefined {
  const removed = [...tasks.all()].filter(({ isRemovalAsked }) => isRemovalAsked);
  for (const [{ disk }, listed] of lists) {
    const excused = removed.map(({ id }) => disk().get("task", id)?.decided.spec.cleanupOf?.id);
    const task = listed
      .filter((each) => lacksCleanup(each) && !excused.some((id) => id === each.id))
      .find(({ id }) => unreadableCleanups(cluster, id).length === 0);
    if (task !== undefined) return `attempt ${task.attempt} of ${task.id} has no cleanup (I30)`;
  }
  return undefined;
}

/** Unless every disk that knew of its removal was lost, or had that record damaged. */
function risenTask({ tasks, lists, cluster: { machines } }: Rest): string | undefined {
  const isKnown = (id: string): boolean =>
    machines.some(
      ({ disk }) => tasks.of(id).removedOn.has(disk()) && !disk().wasDamaged("task", id),
    );
  for (const [machine, listed] of lists) {
    const risen = listed.find(({ id }) => tasks.of(id).isRemoved && isKnown(id));
    if (risen !== undefined) return `${machine.name} lists ${risen.id}, which was removed (F16)`;
  }
  return undefined;
}
