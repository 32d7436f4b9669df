// Preemptible attempts that have outlived `timeout_max`. @see docs/protocol.md#preemption

import { overdueFeature } from "../../core/features.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import type { Allowance } from "../../core/placement/host.ts";
import type { WaitingTask } from "../../core/placement/ready-queue.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { permitRule } from "../../core/task/permit-rule.ts";
import { currentPreemption, overdueAt } from "../../core/task/preemption.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";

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
  if (!deps.members.find(value.owner)?.member.features?.includes(overdueFeature)) return undefined;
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
  /** When this node saw the attempt end (monotonic). */
  endedAt?: number;
}

/**
 * Priority or fair share could give the place straight back to the victim, or to its owner's next
 * preemptible task. So these must leave it alone for a moment.
 */
export interface Handovers {
  current(): readonly Handover[];
  /** Those from which the task must not profit. */
  closedTo(task: Pick<WaitingTask, "needs" | "owner">): readonly Handover[];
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
    byVictim.set(record.id, { owner, node, pool, to: by, attempt });
  }

  function isOver(handover: Handover): boolean {
    const { to, endedAt } = handover;
    if (endedAt === undefined) return false;
    const sinceMs = clock.monotonic() - endedAt;
    if (replica.live(to)?.working.decided.value.phase !== "OPEN") return sinceMs >= handoverMs.min;
    if (sinceMs < handoverMs.max) return false;
    if (!awaitsOtherStop(deps, to)) return true;
    handover.endedAt = clock.monotonic();
    return false;
  }

  function current(): readonly Handover[] {
    for (const [id, handover] of byVictim) if (isOver(handover)) byVictim.delete(id);
    // A stop on an unreachable node may never end.
    return [...byVictim.values()].filter(({ node }) => members.isAlive(node));
  }

  replica.onReplaced((record) => {
    if (record.preemption === undefined) return;
    const { phase, n } = record.decided.value;
    if (phase === "CLOSED" || record.forced) return void byVictim.delete(record.id);
    begin(record);
    const handover = byVictim.get(record.id);
    if (handover && (phase !== "CLAIMED" || n !== handover.attempt))
      handover.endedAt ??= clock.monotonic();
  });
  return {
    current,
    closedTo: ({ needs, owner }) =>
      needs.preemptible ? current().filter((each) => each.owner === owner) : [],
  };
}

/** Whether another victim of the task, or of its gang, is still in its grace period. */
function awaitsOtherStop({ replica, members }: OverdueDeps, id: TaskId): boolean {
  function gangOrSelf(task: TaskId): TaskId {
    const member = replica.live(task)?.working.decided.spec.member;
    return member?.gang ? member.group : task;
  }
  return [...replica.rows.bucket("claimed")].some(({ record, node }) => {
    const by = record && currentPreemption(record)?.by;
    return by && node && members.isAlive(node) && gangOrSelf(by) === gangOrSelf(id);
  });
}
