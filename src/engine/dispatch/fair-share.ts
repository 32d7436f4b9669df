import { compareShares, type Shares } from "../../core/placement/fair-share.ts";
import type { CompareShares } from "../../core/placement/ready-queue.ts";
import { addCount } from "../../core/stats/histogram.ts";
import type { EngineOptions } from "../base/ports.ts";
import type { Workers } from "../execution/workers.ts";
import type { Replica } from "../replica/replica.ts";

interface FairShareDeps {
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly workers: Workers;
}

/** This node's view of what each owner runs. It counts only when two owners compete. */
export interface FairShare {
  /** Undefined if fair share is turned off. */
  shares(): Shares | undefined;
  readonly compare: CompareShares;
  /** Call this when a worker may have become busy or free. */
  recount(): void;
  /** Call this when this node proposes a claim. */
  tookTurn(owner: string): void;
}

export function createFairShare(deps: FairShareDeps): FairShare {
  const { options, replica } = deps;
  const lastTurn = new Map<string, number>();
  let turns = 0;
  let counted: Shares | undefined;
  const shares = () =>
    options.fairShare === false
      ? undefined
      : (counted ??= { running: countRunning(deps), lastTurn });
  const recount = () => (counted = undefined);
  function tookTurn(owner: string): void {
    lastTurn.set(owner, (turns += 1));
    recount();
  }
  replica.onReplaced((record, before) => {
    const { value, spec } = record.decided;
    // The claim of a short task may arrive together with its end.
    const isClaim = value.n > (before?.decided.value.n ?? 0) && spec.named === undefined;
    if (isClaim) tookTurn(replica.rows.ownerOf(record));
    else if (before?.decided.value.phase === "CLAIMED") recount();
  });
  return {
    shares,
    compare(a, b) {
      const current = a.owner === b.owner ? undefined : shares();
      return current ? compareShares(current, a, b) : 0;
    },
    recount,
    tookTurn,
  };
}

/** This node's workers know of its claims and ends before the records do. */
function countRunning({ options, replica, workers }: FairShareDeps): Shares["running"] {
  const { rows } = replica;
  const running = new Map<string, number>();
  for (const row of rows.bucket("claimed")) {
    const isElsewhere = row.node !== undefined && row.node !== options.nodeId;
    if (isElsewhere && !row.record?.forced) addCount(running, rows.ownerOf(row), 1);
  }
  for (const { members } of workers.groups()) {
    for (const { task } of members) {
      const record = task && replica.live(task)?.working;
      if (record) addCount(running, rows.ownerOf(record), 1);
    }
  }
  return running;
}
