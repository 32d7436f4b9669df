import type { NodeId } from "../../core/ids.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import type { Clock } from "../../ports/clock.ts";
import { awaitQuorum } from "../base/await-quorum.ts";
import type { EngineOptions } from "../base/ports.ts";
import { contactOrder, otherVoters } from "../consensus/other-voters.ts";
import type { Members } from "../membership/members.ts";
import { storeRecords } from "../membership/record-rpc.ts";
import type { Merger } from "./merge-records.ts";

export interface StoreOnQuorumDeps {
  readonly options: EngineOptions;
  readonly members: Members;
  readonly merger: Merger;
}

/**
 * Stores records here and on other voters, and returns whether a quorum has them all. With `clock`,
 * the requests are hedged, and the remaining voters get the records by broadcast.
 */
export async function storeOnQuorum(
  { options, members, merger }: StoreOnQuorumDeps,
  records: readonly TaskRecord[],
  voters: readonly NodeId[],
  clock?: Clock,
): Promise<boolean> {
  const { others, needed } = otherVoters(options.nodeId, voters);
  const alive = others.filter(members.isAlive);
  const ranked = clock ? contactOrder(members, records[0]?.fast, alive) : alive;
  async function storeOn(voter: NodeId): Promise<boolean> {
    const { ids, gone } = await storeRecords(members.rpc, voter, records);
    return ids.length + gone.length === records.length;
  }
  const hedging = clock && { clock, roundTripMs: members.rpc.roundTripMs };
  const [holders] = await Promise.all([
    awaitQuorum(ranked, needed, storeOn, hedging),
    merger.merge(records, "quorum-read"),
  ]);
  return holders.length >= needed;
}

/**
 * Creates the tasks in the outbox of `owner`, a schedule or group. If they have lost their quorum
 * since, they are HELD like any task in that position. They then only have to be safe from loss, so
 * that their owner can go on.
 */
export function storeOutbox(
  deps: StoreOnQuorumDeps,
  owner: TaskRecord,
  records: readonly TaskRecord[],
  voters: readonly NodeId[],
  clock?: Clock,
): Promise<boolean> {
  const isHeld = deps.members.whyUndecided(voters) !== undefined;
  return storeOnQuorum(deps, records, isHeld ? votersOf(owner) : voters, clock);
}
