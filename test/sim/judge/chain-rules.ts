import { sameData } from "../../../src/core/compare.ts";
import { type Epoch, isShortened } from "../../../src/core/record/chain.ts";
import type { TaskRecord } from "../../../src/core/record/record.ts";
import { shortChainsSchema } from "../../../src/core/store/tables.ts";
import type { Machine } from "../host/machine.ts";

/** Remembers every epoch that reached a disk, and checks shortened chains against them (I47). */
export interface ChainJudge {
  stored(machine: Machine, record: TaskRecord): string | undefined;
  /** The record with all its epochs, so that shortening hides nothing from the other rules. */
  whole(record: TaskRecord): TaskRecord;
}

export function createChainJudge(): ChainJudge {
  /** Every whole chain of each record. They can fork after a lost quorum. */
  const histories = new Map<string, (readonly Epoch[])[]>();

  function expanded({ id, chain }: TaskRecord): readonly Epoch[] | undefined {
    if (!isShortened(chain)) return chain;
    const [summary, ...listed] = chain;
    const source = histories.get(id)?.find((history) => {
      const replaced = history.slice(0, summary.epochs);
      return (
        sameData(history[summary.epochs], listed[0]) &&
        sameData(history[0].voters, summary.voters) &&
        replaced.findLastIndex(({ voters }) => voters.length === 1) === summary.lastSingle
      );
    });
    return source && [...source.slice(0, summary.epochs), ...listed];
  }

  return {
    whole: (record) =>
      isShortened(record.chain) ? { ...record, chain: expanded(record) } : record,
    stored(machine, record) {
      const chain = expanded(record);
      if (chain === undefined) return `the summary of ${record.id} differs from its epochs (I47)`;
      const known = histories.get(record.id) ?? [];
      if (!known.some((each) => sameData(each, chain))) histories.set(record.id, [chain, ...known]);
      if (!isShortened(record.chain)) return undefined;
      if (machine.disk().get("meta", "schema") === shortChainsSchema) return undefined;
      return `an older release would open its store, and skip ${record.id} (I47)`;
    },
  };
}
