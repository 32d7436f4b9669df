// Which runs the overlap policy counts. @see docs/protocol.md#schedules

import { openQuestions } from "../../core/group/approval.ts";
import type { NodeId } from "../../core/ids.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { isStopping } from "../../core/register/value.ts";
import { type LostRun, mayRunUntil } from "../../core/schedule/overlap.ts";
import { pinnedNode } from "../../core/schedule/runs.ts";
import { hasTicks, type ScheduleDefinition } from "../../core/spec/schedule-definition.ts";
import type { EnginePorts } from "../base/ports.ts";
import { isOrphaned, isStranded as hasRemovedVoters } from "../consensus/take-over.ts";
import { typeOfTask } from "../execution/wall-time.ts";
import type { Members } from "../membership/members.ts";
import type { MemberStates } from "../query/member-states.ts";
import { unendedMembers } from "../replica/claimed-members.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";
import type { ScheduleClock } from "./schedule-clock.ts";

export interface OverlapDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly members: Members;
  readonly memberStates: MemberStates;
  readonly scheduleClock: ScheduleClock;
}

/** A node that stopped cleanly is probably restarting. */
const restartMsMax = 30_000;

/** With this policy, a slow run on one node does not make the other nodes skip theirs. */
export function skipsPerNode({ nodes, overlap }: ScheduleDefinition): boolean {
  return nodes === "all" && overlap === "skip";
}

/**
 * Until when an unended run, or a member of one, counts. That is Infinity unless it depends on a
 * lost node, which may never report its end, and its voters can cancel it afterwards.
 */
export function countsUntil(deps: OverlapDeps, schedule: string, task: TaskRecord): number {
  const { spec, value } = task.decided;
  if (isApart(deps, schedule, task)) return 0;
  if (awayVoters(deps, task).length > 0) return Infinity;
  if (value.phase === "CLAIMED") return attemptUntil(deps, schedule, task, value.owner);
  const own = canStart(deps, schedule, task) ? Infinity : 0;
  const { progress } = spec;
  if (progress === undefined || progress.active.length === 0) return own;
  let until = openQuestions(spec).length > 0 ? own : 0;
  for (const active of progress.active) {
    if (until === Infinity) break;
    const row = deps.replica.rows.get(deps.memberStates.idOf(progress, active));
    const member = row?.finishedAt === 0 && !row.record?.forced ? row.record : undefined;
    // The group is about to create a missing member, or to go on after an ended one.
    until = Math.max(until, member ? countsUntil(deps, schedule, member) : own);
  }
  return until;
}

/** Undefined unless the run depends on a lost node, where it could overlap with a later run. */
export function asLostRun(
  deps: OverlapDeps,
  schedule: string,
  run: TaskRecord,
): LostRun | undefined {
  const { members, named, replica } = deps;
  const overlap = named.get("schedule", schedule)?.definition.overlap ?? "allow";
  if (overlap === "allow" || isApart(deps, schedule, run)) return undefined;
  for (const task of [run, ...unendedMembers(replica.rows, run)]) {
    if (task.forced) continue;
    const voters = awayVoters(deps, task);
    const nodes = voters.length > 0 ? voters : awayOwners(deps, task);
    if (nodes.length === 0) continue;
    return {
      id: run.id,
      nodes: nodes.map(members.nameOf),
      lacksQuorum: voters.length > 0,
      awayMs: Math.max(...nodes.map((node) => members.awayMs(node) ?? 0)),
      until: countsUntil(deps, schedule, run),
    };
  }
  return undefined;
}

/**
 * A run that counts for nothing, but would start when its node returns or `recover` gives it new
 * voters. It can still be ended.
 */
export function isStranded(deps: OverlapDeps, schedule: string, run: TaskRecord): boolean {
  const definition = deps.named.get("schedule", schedule)?.definition;
  if (definition === undefined || definition.overlap === "allow" || !hasTicks(definition))
    return false;
  if (isApart(deps, schedule, run) || isStopping(run.decided.value)) return false;
  if (countsUntil(deps, schedule, run) !== 0) return false;
  return isPinnedToLostNode(deps, run) || isOrphaned(deps, run);
}

/**
 * The voters that a task lacks for a quorum, unless they were removed. They may be on the other
 * side of a partition, and start an attempt at any time. Nothing on this side can prevent that.
 */
function awayVoters(deps: OverlapDeps, task: TaskRecord): readonly NodeId[] {
  const { members } = deps;
  const voters = votersOf(task);
  if (members.whyUndecided(voters) === undefined || hasRemovedVoters(members, task)) return [];
  return voters.filter((voter) => isAway(deps, voter));
}

function awayOwners(deps: OverlapDeps, { decided: { value } }: TaskRecord): readonly NodeId[] {
  return value.phase === "CLAIMED" && isAway(deps, value.owner) ? [value.owner] : [];
}

function isAway({ members }: OverlapDeps, node: NodeId): boolean {
  return !members.isAlive(node) && !members.isRetired(node);
}

function attemptUntil(deps: OverlapDeps, name: string, task: TaskRecord, owner: NodeId): number {
  const { ports, replica, members, scheduleClock } = deps;
  const { spec } = task.decided;
  const awayMs = members.awayMs(owner);
  // A `rerun` task moves to another node, and its leases keep it from overlapping.
  if (awayMs === undefined || spec.onLost === "rerun") return Infinity;
  // Removing a node says that it runs nothing.
  if (members.isRetired(owner)) return 0;
  return mayRunUntil(task, {
    lostAt: scheduleClock.now(name) - awayMs,
    type: typeOfTask(ports, spec),
    longestRunMs: () =>
      replica.rows
        .bySchedule(name)
        .filter(({ bucket }) => bucket === "SUCCESS" || bucket === "ERROR")
        .reduce((longest, run) => Math.max(longest, run.finishedAt - run.createdAt), 0),
  });
}

/** Such a run can overlap only with those of its own node, which gets none while it is lost. */
function isApart(deps: OverlapDeps, schedule: string, task: TaskRecord): boolean {
  const definition = deps.named.get("schedule", schedule)?.definition;
  return definition !== undefined && skipsPerNode(definition) && isPinnedToLostNode(deps, task);
}

function canStart(deps: OverlapDeps, schedule: string, task: TaskRecord): boolean {
  // The schedule can outlive the voters of an earlier run, because it is taken over.
  if (hasRemovedVoters(deps.members, task)) return false;
  // A schedule that is itself pinned to a lost node waits for it, so that runs do not pile up.
  const isSpread = deps.named.get("schedule", schedule)?.definition.nodes !== undefined;
  return !isSpread || !isPinnedToLostNode(deps, task);
}

function isPinnedToLostNode({ members }: OverlapDeps, { decided }: TaskRecord): boolean {
  const name = pinnedNode(decided.spec.tags);
  const node = name === undefined ? undefined : members.idOf(name);
  const awayMs = node && members.awayMs(node);
  if (node === undefined || awayMs === undefined) return false;
  return members.find(node)?.status !== "left" || awayMs > restartMsMax;
}
