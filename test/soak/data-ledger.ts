import type { DataSetView, DataVersionView } from "../../src/core/data/view.ts";
import { BlanketError } from "../../src/core/errors.ts";
import { read, type Api } from "./api.ts";
import { dataSet } from "./workload.ts";

/** Changes the data set through a node. */
export interface DataWriter {
  put(node: number, round: number): Promise<Pick<DataVersionView, "version" | "digest">>;
  remove(node: number, version: number): Promise<unknown>;
}

export interface Version {
  readonly version: number;
  readonly round: number;
}

/** Tracks each version of the data set from its `put` to its removal. */
export interface DataLedger {
  /** Puts a version through the next node, and removes the oldest. */
  submit(nodes: readonly Api[]): Promise<void>;
  /** In turn, the newest version and one that has been through restarts and replacements. */
  nextToRead(): Version | undefined;
  audit(nodes: readonly Api[], now: number): Promise<void>;
  counts(): DataCounts;
}

export interface DataCounts {
  readonly accepted: number;
  readonly refused: number;
  readonly removed: number;
  readonly problems: readonly string[];
}

/** At a version a minute, each lives through all three kinds of change to a node. */
const versionsKept = 30;
const readAge = 20;
/** The time in which every node must have heard of a version. */
const spreadMs = 60_000;

export function createDataLedger(writer: DataWriter): DataLedger {
  const kept: (Version & { readonly digest: string; readonly at: number })[] = [];
  const problems = new Set<string>();
  const counts = { accepted: 0, refused: 0, removed: 0 };
  let rounds = 0;
  let reads = 0;
  let isPutting = false;

  async function putAndRemove(node: number, round: number): Promise<void> {
    const { version, digest } = await writer.put(node, round);
    counts.accepted += 1;
    kept.push({ version, digest, round, at: Date.now() });
    const oldest = kept.length > versionsKept ? kept.shift() : undefined;
    if (oldest === undefined) return;
    await writer.remove(node, oldest.version);
    counts.removed += 1;
  }

  return {
    async submit(nodes) {
      // The next round would change the files that this one still sends.
      if (isPutting) return;
      isPutting = true;
      rounds += 1;
      try {
        await putAndRemove(rounds % nodes.length, rounds);
      } catch (error) {
        if (!(error instanceof BlanketError)) throw error;
        counts.refused += 1;
      } finally {
        isPutting = false;
      }
    },
    nextToRead() {
      reads += 1;
      return reads % 2 === 0 ? (kept.at(-readAge) ?? kept[0]) : kept.at(-1);
    },
    async audit(nodes, now) {
      const due = kept.filter(({ at }) => now - at >= spreadMs);
      if (due.length === 0) return;
      for (const node of nodes) {
        const view = await read<DataSetView>(node, `/data/${dataSet}`);
        for (const { version, digest } of due.filter((each) => kept.includes(each))) {
          const isListed = view.versions.some(
            (it) => it.version === version && it.digest === digest,
          );
          const isLost = view.problems.some((it) => it.version === version && it.cause === "lost");
          if (!isListed || isLost) problems.add(`${dataSet}@${version} is lost`);
        }
      }
    },
    counts() {
      const refusals = counts.refused > counts.accepted ? ["most puts were refused"] : [];
      return { ...counts, problems: [...problems, ...refusals] };
    },
  };
}
