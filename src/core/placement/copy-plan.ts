import type { NodeId } from "../ids.ts";
import { endedAttemptsOf, holdersOf, holdingsOf, tailHoldersOf } from "../record/holder.ts";
import type { TaskRecord } from "../record/record.ts";
import { ownState } from "../task/state.ts";

/** The cluster as one holder of a task's files sees it. */
export interface CopyFacts {
  readonly self: NodeId;
  /** The number of copies for a task whose spec sets none. */
  readonly copies: number | undefined;
  /** The nodes that could take a copy now, in order of preference. */
  readonly targets: readonly NodeId[];
  isAlive(node: NodeId): boolean;
  isLeaving(node: NodeId): boolean;
  isRetired(node: NodeId): boolean;
}

/**
 * The nodes to offer a copy to, until one accepts. Undefined if there are enough copies, or as many
 * as the cluster can hold. Empty if this node is leaving with the last copy and has no target.
 */
export type CopyTargets = readonly NodeId[] | undefined;

export function copiesWanted(record: TaskRecord, nodeDefault: number | undefined): number {
  return record.decided.spec.retention?.copies ?? nodeDefault ?? 1;
}

export function directoryTargets(record: TaskRecord, n: number, facts: CopyFacts): CopyTargets {
  const holders = holdersOf(record, n);
  if (!holders.includes(facts.self)) return undefined;
  return targetsFor(holders, unlessTrimmed(record, n, copiesWanted(record, facts.copies)), facts);
}

/**
 * The attempt whose log tail is kept on two nodes: the last one of a task that did not succeed, or
 * that ran on a machine that sleeps.
 */
export function tailAttemptOf(
  record: TaskRecord,
  sleeps: (node: NodeId) => boolean,
): number | undefined {
  const { value } = record.decided;
  if (value.phase !== "CLOSED") return undefined;
  const hasRunOnSleeper = value.owner !== undefined && sleeps(value.owner);
  if (!hasRunOnSleeper && ownState(record) === "SUCCESS") return undefined;
  return endedAttemptsOf(record).includes(value.n) ? value.n : undefined;
}

export function tailTargets(record: TaskRecord, n: number, facts: CopyFacts): CopyTargets {
  const holders = [...holdersOf(record, n), ...tailHoldersOf(record, n)];
  if (!holders.includes(facts.self)) return undefined;
  return targetsFor(holders, unlessTrimmed(record, n, 2), facts);
}

/** A copy that a quota has deleted is not replaced, or the nodes would pass it around forever. */
function unlessTrimmed(record: TaskRecord, attempt: number, wanted: number): number {
  return [...holdingsOf(record).values()].some(({ lost }) => lost.includes(attempt)) ? 1 : wanted;
}

/**
 * An unreachable holder counts, because it usually comes back. A leaving node does not rely on
 * that, since its own copy is about to be gone for good.
 */
function targetsFor(holders: readonly NodeId[], wanted: number, facts: CopyFacts): CopyTargets {
  const isLeaving = facts.isLeaving(facts.self);
  const staying = holders.filter(
    (node) =>
      !facts.isRetired(node) && !facts.isLeaving(node) && (!isLeaving || facts.isAlive(node)),
  );
  if (staying.length >= wanted) return undefined;
  const targets = facts.targets.filter((node) => !holders.includes(node));
  return targets.length === 0 && staying.length > 0 ? undefined : targets;
}

/** Whether removing `nodes` would lose the last copy of some attempt's logs and results. */
export function existsOnlyOn(
  record: TaskRecord,
  nodes: readonly NodeId[],
  isRetired: (node: NodeId) => boolean,
): boolean {
  return endedAttemptsOf(record).some((attempt) => {
    const holders = holdersOf(record, attempt).filter(
      (node) => nodes.includes(node) || !isRetired(node),
    );
    return holders.length > 0 && holders.every((node) => nodes.includes(node));
  });
}
