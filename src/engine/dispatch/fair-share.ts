import { limits } from "../../core/limits.ts";
import { bottleneckOf, compareShares, type Shares } from "../../core/placement/fair-share.ts";
import type { CompareShares } from "../../core/placement/ready-queue.ts";
import { addCount } from "../../core/stats/histogram.ts";
import type { TaskRecord } from "../../core/task/record.ts";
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
  tookTurn(owner: string, bottleneck: string | undefined): void;
}

const newTally = () => ({
  running: new Map<string, number>(),
  lastTurn: new Map<string, number>(),
});
type Tally = ReturnType<typeof newTally>;
type Tallies = Tally & { readonly within: Map<string, Tally> };

export function createFairShare(deps: FairShareDeps): FairShare {
  const { options, replica } = deps;
  const all: Tallies = { ...newTally(), within: new Map() };
  let turns = 0;
  let counted: Shares | undefined;
  const shares = () =>
    options.fairShare === false ? undefined : (counted ??= countRunning(deps, all));
  const recount = () => (counted = undefined);
  function tookTurn(owner: string, bottleneck: string | undefined): void {
    turns += 1;
    for (const { lastTurn } of talliesFor(all, bottleneck)) {
      lastTurn.delete(owner);
      lastTurn.set(owner, turns);
      const [oldest] = lastTurn.size > limits.ownerTurnsMax ? lastTurn.keys() : [];
      if (oldest !== undefined) lastTurn.delete(oldest);
    }
    recount();
  }
  replica.onReplaced((record, before) => {
    const { value, spec } = record.decided;
    // The claim of a short task may arrive together with its end.
    const isClaim = value.n > (before?.decided.value.n ?? 0) && spec.named === undefined;
    if (isClaim) tookTurn(replica.rows.ownerOf(record), bottleneckOf(spec));
    else if (before?.decided.value.phase === "CLAIMED") recount();
  });
  return {
    shares,
    compare(a, b) {
      const isEqual =
        a.owner === b.owner && (a.bottleneck === b.bottleneck || all.lastTurn.size < 2);
      const current = isEqual ? undefined : shares();
      return current ? compareShares(current, a, b) : 0;
    },
    recount,
    tookTurn,
  };
}

function talliesFor(all: Tallies, bottleneck: string | undefined): readonly Tally[] {
  if (bottleneck === undefined) return [all];
  const tally = all.within.get(bottleneck) ?? newTally();
  all.within.set(bottleneck, tally);
  return [all, tally];
}

/** This node's workers know of its claims and ends before the records do. */
function countRunning({ options, replica, workers }: FairShareDeps, all: Tallies): Shares {
  const { rows } = replica;
  function count(owner: string, record: TaskRecord | undefined): void {
    const bottleneck = record && bottleneckOf(record.decided.spec);
    for (const { running } of talliesFor(all, bottleneck)) addCount(running, owner, 1);
  }
  for (const { running } of [all, ...all.within.values()]) running.clear();
  for (const row of rows.bucket("claimed")) {
    const isElsewhere = row.node !== undefined && row.node !== options.nodeId;
    if (isElsewhere && !row.record?.forced) count(rows.ownerOf(row), row.record);
  }
  for (const { members } of workers.groups()) {
    for (const { task } of members) {
      const record = task && replica.live(task)?.working;
      if (record) count(rows.ownerOf(record), record);
    }
  }
  return all;
}
