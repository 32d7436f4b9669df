import {
  answerComparison,
  startComparison,
  stepComparison,
} from "../../../src/core/reconcile/comparison.ts";
import type { DigestTrie } from "../../../src/core/reconcile/trie.ts";
import { trieOf } from "../../../test/support/tries.ts";
import type { Figure } from "../figure.ts";
import { median } from "../statistics.ts";

const records = 100_000;
const differing = 10;

/** What it costs two nodes that know almost the same to find out where they do not. */
export const reconcile: Figure = {
  id: "reconcile",
  title: "Anti-entropy: find 10 differences among 100,000 records, in one process",
  async measure({ quick }) {
    const times = Array.from({ length: quick ? 1 : 5 }, () =>
      comparisonMs(trieOf(0, records), trieOf(differing / 2, records + differing / 2)),
    );
    const note = `median of ${times.length}, max ${Math.max(...times).toFixed(1)} ms`;
    const value = median(times);
    return [{ what: "CPU time of both sides", value, unit: "ms", budget: { atMost: 50 }, note }];
  },
};

/** Of this thread: others still collect the garbage that building the tries has left. */
function comparisonMs(here: DigestTrie, there: DigestTrie): number {
  const before = process.threadCpuUsage();
  let found = 0;
  let comparison = startComparison();
  while (comparison.ask.length > 0) {
    const branches = answerComparison(there, comparison.ask);
    const [next, { missingHere, missingThere }] = stepComparison(comparison, here, branches);
    found += missingHere.length + missingThere.length;
    comparison = next;
  }
  const { user, system } = process.threadCpuUsage(before);
  if (found !== differing) throw new Error(`${found} of ${differing} differences were found.`);
  return (user + system) / 1_000;
}
