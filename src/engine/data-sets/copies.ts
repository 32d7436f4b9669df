// Where the copies of a version are, by its record and by gossip.

import type { DataVersion } from "../../core/data/data-set.ts";
import type { KeeperCandidate } from "../../core/data/keepers.ts";
import type { NodeId } from "../../core/ids.ts";
import { rendezvousOrder } from "../../core/placement/rank.ts";
import type { EngineOptions } from "../base/ports.ts";
import type { FetchOrder } from "../data-trees/fetcher.ts";
import { type AbsentDataDeps, holdsTree, transferOf } from "../health/absent-data.ts";

export interface CopiesDeps extends AbsentDataDeps {
  readonly options: EngineOptions;
}

/** The members that were not removed. */
export function keeperCandidates({
  members,
}: Pick<CopiesDeps, "members">): readonly KeeperCandidate[] {
  return members.all().flatMap(({ status, member, vitals }) => {
    const { id, features = [] } = member;
    if (status === "retired") return [];
    return {
      id,
      awayMs: members.awayMs(id),
      sleeps: members.sleeps(id),
      declines: members.isLeaving(id) || !features.includes("data-version"),
      freeBytes: vitals?.disk.freeBytes ?? 0,
    };
  });
}

/** The nodes with a whole copy, also absent ones. A keeper that fetches has lost its own. */
export function holdersOf(deps: CopiesDeps, { tree, keepers }: DataVersion): readonly NodeId[] {
  return deps.members.all().flatMap(({ status, member: { id } }) => {
    const isKeeping = keepers.includes(id) && transferOf(deps, id, tree) === undefined;
    return status !== "retired" && (isKeeping || holdsTree(deps, id, tree)) ? id : [];
  });
}

/** Each node has its own order among the holders, so that they share the load. */
export function fetchOrderOf(deps: CopiesDeps, version: DataVersion): FetchOrder {
  const { ports, options, members } = deps;
  const { tree, manifest } = version;
  const holders = rendezvousOrder(ports.hash, options.nodeId + tree, holdersOf(deps, version));
  // A node gossips only some of its spare copies, and a damaged one still has most files.
  const sources = new Set([...members.sleepersLast(holders), ...members.others()]);
  return { tree, manifest, sources: [...sources] };
}
