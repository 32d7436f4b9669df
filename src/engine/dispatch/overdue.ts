// Preemptible attempts that have outlived `timeout_max`. @see docs/protocol.md#preemption

import { overdueFeature } from "../../core/features.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import type { Allowance } from "../../core/placement/host.ts";
import { planId, type WaitingTask } from "../../core/placement/ready-queue.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { permitRule } from "../../core/task/permit-rule.ts";
import { currentPreemption, overdueAt } from "../../core/task/preemption.ts";
import type { EnginePorts } from "../base/ports.ts";
import { memberHas } from "../membership/feature-gate.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import { planIdOf } from "./preempted-for.ts";

interface OverdueDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
  readonly members: Members;
}

/** Undefined unless the task runs, and its node would stop it once it is overdue. */
export function allowanceOf(deps: OverdueDeps, record: TaskRecord): Allowance | undefined {
  const { value } = record.decided;
  const endsAt = overdueAt(record);
  if (endsAt === undefined || value.phase !== "CLAIMED" || record.forced) return undefined;
  if (!memberHas(deps.members, value.owner, overdueFeature)) return undefined;
  const owner = deps.replica.rows.ownerOf(record);
  // The attempt's own node decides, and it has dated the start by this clock.
  return { owner, endsAt, isOver: endsAt <= deps.ports.clock.now() };
}

/** An overdue attempt's place and permit, on their way to the task for which it was stopped. */
export interface Handover {
  readonly owner: string;
  readonly node: NodeId;
  readonly pool: string | undefined;
  readonly to: TaskId;
  readonly attempt: number;
  /** The last attempt of `to` that had run by then. A later one ends the wait for good. */
  readonly lastRun: number;
  /** When this node saw the attempt end (monotonic). */
  endedAt?: number;
  /** At first, the node is closed to the preemptible tasks of all owners. */
  isExclusive: boolean;
}

/**
 * Priority or fair share could give the place straight back to the victim, or to another
 * preemptible task. So these must leave it alone for a moment.
 */
export interface Handovers {
  current(): readonly Handover[];
  closedNodes(task: WaitingTask, nodes: readonly NodeId[]): readonly NodeId[];
  /** Whether an overdue holder of a permit of the pool has stopped for the task or its gang. */
  owesPermit(name: string, task: WaitingTask): boolean;
  closesPool(name: string, task: Pick<WaitingTask, "needs" | "owner">): boolean;
}

/** After the victim's end. The maximum applies while the other task still waits. */
const handoverMs = { min: 3_000, max: 60_000 };

export function createHandovers(deps: OverdueDeps): Handovers {
  const { replica, members } = deps;
  const { clock } = deps.ports;
  const byVictim = new Map<TaskId, Handover>();

  function begin(record: TaskRecord): void {
    const preemption = currentPreemption(record);
    if (preemption === undefined || preemption.drain !== undefined) return;
    const { attempt, by } = preemption;
    const node = record.started[attempt]?.node;
    if (node === undefined || byVictim.get(record.id)?.attempt === attempt) return;
    if ((record.ended[attempt]?.at ?? clock.now()) < (overdueAt(record) ?? Infinity)) return;
    const owner = replica.rows.ownerOf(record);
    const pool = permitRule(record.decided.spec)?.pool;
    const lastRun = lastRunOf(replica.live(by)?.working);
    byVictim.set(record.id, { owner, node, pool, to: by, attempt, lastRun, isExclusive: true });
  }

  function isAwaited({ to, lastRun }: Handover): boolean {
    const record = replica.live(to)?.working;
    return record?.decided.value.phase === "OPEN" && lastRunOf(record) === lastRun;
  }

  /** Returns false once the handover is over. */
  function advance(handover: Handover): boolean {
    const sinceMs = clock.monotonic() - (handover.endedAt ?? Infinity);
    if (sinceMs < handoverMs.min) return true;
    if (!isAwaited(handover)) return false;
    handover.isExclusive &&= awaitsOtherStop(deps, handover.to);
    if (handover.isExclusive) handover.endedAt = clock.monotonic();
    return handover.isExclusive || sinceMs < handoverMs.max;
  }

  function closedNodes({ id, needs, owner }: WaitingTask, nodes: readonly NodeId[]) {
    if (!needs.preemptible) return [];
    const all = current();
    // A gang needs its places on other nodes too.
    const own = all.filter((each) => each.owner === owner);
    if (own.some(({ to }) => gangOrSelf(replica, to) !== to)) return nodes;
    return all
      .filter((each) => each.owner === owner || (each.isExclusive && isAwaited(each)))
      .filter(({ node }) => !all.some((each) => each.node === node && each.to === id))
      .map(({ node }) => node);
  }

  function current(): readonly Handover[] {
    for (const [id, handover] of byVictim) if (!advance(handover)) byVictim.delete(id);
    // A stop on an unreachable node may never end.
    return [...byVictim.values()].filter(({ node }) => members.isAlive(node));
  }

  replica.onReplaced((record, before) => {
    if (record.preemption === undefined) return;
    const { phase, n } = record.decided.value;
    // A later change of the victim, such as an edit, must not begin it again.
    if (phase === "CLAIMED" || before?.decided.value.phase === "CLAIMED") begin(record);
    const handover = byVictim.get(record.id);
    if (handover && (phase !== "CLAIMED" || n !== handover.attempt || record.forced))
      handover.endedAt ??= clock.monotonic();
  });
  return {
    current,
    closedNodes,
    owesPermit: (name, task) =>
      current().some(({ pool, to }) => pool === name && gangOrSelf(replica, to) === planId(task)),
    closesPool: (name, { needs, owner }) =>
      needs.preemptible === true &&
      current().some((each) => each.pool === name && each.owner === owner),
  };
}

/** The number of its last attempt that has started and ended, or 0. */
function lastRunOf(record: TaskRecord | undefined): number {
  const attempts = Object.keys(record?.ended ?? {}).map(Number);
  return Math.max(0, ...attempts.filter((attempt) => record?.started[attempt] !== undefined));
}

function gangOrSelf(replica: Replica, id: TaskId): TaskId {
  const record = replica.live(id)?.working;
  return record ? planIdOf(record) : id;
}

/** Whether another victim of the task, or of its gang, is still in its grace period. */
function awaitsOtherStop({ replica, members }: OverdueDeps, id: TaskId): boolean {
  return [...replica.rows.bucket("claimed")].some(({ record, node }) => {
    const by = record && currentPreemption(record)?.by;
    return (
      by && node && members.isAlive(node) && gangOrSelf(replica, by) === gangOrSelf(replica, id)
    );
  });
}
