import type { NodeId } from "../../core/ids.ts";
import { epochOf } from "../../core/record/chain.ts";
import { votersOf, type TaskRecord } from "../../core/record/record.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Decisions } from "../consensus/decisions.ts";
import { seedVoters } from "../files/seed-voters.ts";
import type { Members } from "../membership/members.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";

interface MoveVotersDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly members: Members;
  readonly decisions: Decisions;
}

/**
 * Whether a `rerun` attempt may be running without a lease, because its owner is the only voter. A
 * move would let other nodes allow the next attempt beside it.
 */
export function isUnleased(record: TaskRecord): boolean {
  const [first, second] = votersOf(record);
  const { value, spec } = record.decided;
  if (first === undefined || second !== undefined) return false;
  return spec.onLost === "rerun" && isClaimedBy(value, first);
}

/**
 * Moves a record and its uploads to the voters `to`, and returns whether it did. A record with one
 * voter must be moved by that voter, because only it knows for certain whether it is unleased.
 */
export async function moveVoters(
  deps: MoveVotersDeps,
  task: LiveTask,
  to: readonly NodeId[],
): Promise<boolean> {
  const { decisions } = deps;
  const epoch = epochOf(task.working);
  if (to.length === 0 || !(await seedVoters(deps, task, to))) return false;
  // The task may have been claimed meanwhile.
  if (decisions.isBusy(task.id) || isUnleased(task.working)) return false;
  await decisions.decide(task, { command: { kind: "move", to }, epoch });
  return epochOf(task.working) > epoch;
}
