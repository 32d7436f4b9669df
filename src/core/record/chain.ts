// A record's history of voters. An index in a chain is not an epoch's number, because one entry may
// stand for many epochs. @see docs/protocol.md#changing-voters

import { compareData, sameData } from "../compare.ts";
import type { NodeId } from "../ids.ts";
import type { Value } from "../register/value.ts";

/** One configuration of a task's register: its voters and its initial value. */
export interface Epoch {
  readonly voters: readonly NodeId[];
  readonly init: Value;
}

/** Replaces the oldest epochs. It has no `init`, so older releases reject it and never miscount. */
interface Summary {
  /** The number of epochs that it replaces. */
  readonly epochs: number;
  /** The voters of epoch 0. */
  readonly voters: readonly NodeId[];
  /** The last of these epochs that had one voter, or -1. */
  readonly lastSingle: number;
}

/** Oldest first. Only the first entry may be a summary, and an epoch always follows it. */
export type Chain = readonly (Epoch | Summary)[];

interface HasChain {
  readonly chain: Chain;
}

/** The number of the current epoch. The first is 0. */
export function epochOf({ chain }: HasChain): number {
  return epochCount(chain) - 1;
}

export function currentEpoch({ chain }: HasChain): Epoch | undefined {
  const last = chain.at(-1);
  return last !== undefined && isEpoch(last) ? last : undefined;
}

/** The epochs that no summary has replaced. */
export function listedEpochs(chain: Chain): readonly Epoch[] {
  return chain.filter(isEpoch);
}

export function isShortened(chain: Chain): boolean {
  return summaryOf(chain) !== undefined;
}

/** Whether it lists more than `epochsMax` epochs. */
export function isLong(chain: Chain, epochsMax: number): boolean {
  return epochCount(chain) - replacedCount(chain) > epochsMax;
}

/** The number of the last epoch that had one voter, or -1. */
export function lastSingleVoterEpoch(chain: Chain): number {
  const index = listedEpochs(chain).findLastIndex(({ voters }) => voters.length === 1);
  if (index === -1) return summaryOf(chain)?.lastSingle ?? -1;
  return replacedCount(chain) + index;
}

/** Replaces all but the last `kept` epochs with a summary. `kept` must be at least 1. */
export function shortened(chain: Chain, kept: number): Chain {
  if (!isLong(chain, kept)) return chain;
  const old = chain.slice(0, -kept);
  const summary: Summary = {
    epochs: epochCount(old),
    voters: old[0]?.voters ?? [],
    lastSingle: lastSingleVoterEpoch(old),
  };
  return [summary, ...chain.slice(-kept)];
}

/**
 * For exports and backups, whose formats have no summary. It renumbers the epochs, so
 * nobody may vote on the result: an imported task has ended, and a restored one gets a new chain.
 */
export function withoutSummary<T extends HasChain>(record: T): T {
  return { ...record, chain: listedEpochs(record.chain) };
}

/** A total order: the chain with more epochs is greater, and then the one that lists fewer. */
export function compareChains(a: Chain, b: Chain): number {
  return epochCount(a) - epochCount(b) || replacedCount(a) - replacedCount(b) || compareData(a, b);
}

/** Whether `later` can have grown from `earlier`, as far as their summaries show. */
export function continues(later: Chain, earlier: Chain): boolean {
  const replaced = Math.max(replacedCount(later), replacedCount(earlier));
  if (replaced >= epochCount(earlier)) {
    return earlier.length === 0 || sameData(later[0]?.voters, earlier[0]?.voters);
  }
  const prefix = shortened(earlier, epochCount(earlier) - replaced);
  const whole = shortened(later, epochCount(later) - replaced);
  return sameData(whole.slice(0, prefix.length), prefix);
}

function epochCount(chain: Chain): number {
  const summary = summaryOf(chain);
  return summary === undefined ? chain.length : summary.epochs + chain.length - 1;
}

function replacedCount(chain: Chain): number {
  return summaryOf(chain)?.epochs ?? 0;
}

function summaryOf(chain: Chain): Summary | undefined {
  const first = chain[0];
  return first === undefined || isEpoch(first) ? undefined : first;
}

function isEpoch(entry: Epoch | Summary): entry is Epoch {
  return "init" in entry;
}
