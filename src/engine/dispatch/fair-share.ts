import { compareData } from "../../core/compare.ts";
import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import {
  bottleneckOf,
  comparePreemptible,
  compareShares,
  gpuBottleneckOf,
  type Shares,
} from "../../core/placement/fair-share.ts";
import type { CompareShares } from "../../core/placement/ready-queue.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { quorum } from "../../core/register/value.ts";
import { gpuThousandthsOf } from "../../core/resources/resources.ts";
import type { Needs } from "../../core/spec/needs.ts";
import { addCount } from "../../core/stats/histogram.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Workers } from "../execution/workers.ts";
import { isRemoteDriver } from "../membership/known-drivers.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";

interface FairShareDeps {
  readonly ports: Pick<EnginePorts, "clock">;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly members: Members;
  readonly workers: Workers;
}

/** This node's view of what each owner runs. It counts only when it is asked. */
export interface FairShare {
  /** Undefined if fair share is turned off. */
  shares(): Shares | undefined;
  readonly compare: CompareShares;
  /** The thousandths of GPUs that count toward the owner's cap. */
  gpusOf(owner: string): number;
  /** The unreachable nodes that have some of those. */
  absentHoldersOf(owner: string): readonly NodeId[];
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
interface Tallies extends Tally {
  readonly within: Map<string, Tally>;
  readonly gpus: Map<string, number>;
  readonly absentHolders: Map<string, Set<NodeId>>;
  /** When a claim ceases to count toward a cap, unless a node returns (monotonic). */
  validUntil: number;
}

export function createFairShare(deps: FairShareDeps): FairShare {
  const { ports, options, replica, members } = deps;
  const all: Tallies = {
    ...newTally(),
    within: new Map(),
    gpus: new Map(),
    absentHolders: new Map(),
    validUntil: Infinity,
  };
  let turns = 0;
  let counted: Tallies | undefined;
  const recount = () => (counted = undefined);
  function tallies(): Tallies {
    if (all.validUntil < Infinity && all.validUntil <= ports.clock.monotonic()) recount();
    return (counted ??= countRunning(deps, all));
  }
  const shares = () => (options.fairShare === false ? undefined : tallies());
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
  members.onChange(recount);
  return {
    shares,
    gpusOf: (owner) => tallies().gpus.get(owner) ?? 0,
    absentHoldersOf: (owner) => [...(tallies().absentHolders.get(owner) ?? [])],
    compare(a, b) {
      if (a.needs.preemptible !== b.needs.preemptible) return comparePreemptible(a, b);
      const isEqual =
        a.owner === b.owner && (a.bottleneck === b.bottleneck || all.lastTurn.size < 2);
      const current = isEqual ? undefined : shares();
      return current ? compareShares(current, a, b) : 0;
    },
    recount,
    tookTurn,
  };
}

/** In thousandths. The GPUs of a batch job are not the cluster's. */
export function cappedGpusOf(deps: Pick<FairShareDeps, "members">, needs: Needs): number {
  const amount = gpuThousandthsOf(needs.resources);
  return amount === 0 || needs.preemptible || isRemoteDriver(deps, needs.driver) ? 0 : amount;
}

function talliesFor(all: Tallies, bottleneck: string | undefined): readonly Tally[] {
  return bottleneck === undefined ? [all] : [all, tallyOf(all, bottleneck)];
}

function tallyOf({ within }: Tallies, bottleneck: string): Tally {
  const tally = within.get(bottleneck) ?? newTally();
  within.set(bottleneck, tally);
  return tally;
}

/**
 * How much longer another node's claim counts toward the cap. If that node or a quorum of the
 * voters stays away, the claim may never end, and would use up its owner's cap for good.
 */
function countsForMs({ members }: FairShareDeps, record: TaskRecord, node: NodeId): number {
  const voters = votersOf(record);
  const longestFirst = voters.map(members.expectedForMs).toSorted((a, b) => compareData(b, a));
  return Math.min(members.expectedForMs(node), longestFirst[quorum(voters.length) - 1] ?? 0);
}

/** `node` is undefined for an attempt of this node. */
function countCapped(deps: FairShareDeps, all: Tallies, record: TaskRecord, node?: NodeId): void {
  const amount = cappedGpusOf(deps, record.decided.spec);
  if (amount === 0) return;
  const forMs = node === undefined ? Infinity : countsForMs(deps, record, node);
  if (forMs === 0) return;
  const owner = deps.replica.rows.ownerOf(record);
  addCount(all.gpus, owner, amount);
  all.validUntil = Math.min(all.validUntil, deps.ports.clock.monotonic() + forMs);
  if (node === undefined || deps.members.isAlive(node)) return;
  all.absentHolders.set(owner, (all.absentHolders.get(owner) ?? new Set()).add(node));
}

/** This node's workers know of its claims and ends before the records do. */
function countRunning(deps: FairShareDeps, all: Tallies): Tallies {
  const { options, replica, workers } = deps;
  const { rows } = replica;
  function count(owner: string, record: TaskRecord | undefined, node?: NodeId): void {
    addCount(all.running, owner, 1);
    if (record === undefined) return;
    const { spec } = record.decided;
    const bottleneck = bottleneckOf(spec);
    if (bottleneck === undefined) return;
    const gpus = gpuBottleneckOf(spec);
    if (bottleneck !== gpus) addCount(tallyOf(all, bottleneck).running, owner, 1);
    addCount(tallyOf(all, gpus).running, owner, gpuThousandthsOf(spec.resources));
    countCapped(deps, all, record, node);
  }
  for (const { running } of [all, ...all.within.values()]) running.clear();
  all.gpus.clear();
  all.absentHolders.clear();
  all.validUntil = Infinity;
  for (const row of rows.bucket("claimed")) {
    const isElsewhere = row.node !== undefined && row.node !== options.nodeId;
    if (isElsewhere && !row.record?.forced) count(rows.ownerOf(row), row.record, row.node);
  }
  for (const { members } of workers.groups()) {
    for (const { task } of members) {
      const record = task && replica.live(task)?.working;
      if (record) count(rows.ownerOf(record), record);
    }
  }
  return all;
}
