/** Decides which sizes level off, and lists those that need not. */
import { supportedFeatures } from "../../../src/core/features.ts";
import type { Sizes } from "./census.ts";

interface Allowance {
  readonly names: RegExp;
  readonly perShiftMax: number;
}

export const largestRecord = "bytes of the largest record";

/** Each shift removes a temporary node and restarts a node. docs/limits.md has these rates. */
const always: readonly Allowance[] = [
  { names: /^member keys$|\.(known|contacts|members|departing)$/, perShiftMax: 1 },
  // A layered map moves its entries from the top to the base 32 at a time.
  { names: /\.(known|contacts)\.(base|top)$/, perShiftMax: 2 },
  { names: /^member fields$|\.(known|contacts|members)(\.base|\.top)?\[\]$/, perShiftMax: 60 },
  {
    names: /\.(connections|senders|differingSince|lastEqualAt|syncedEvent|syncedRoots)(\[\])?$/,
    perShiftMax: 5,
  },
  { names: /^gone (keys|fields)$|createGoneNumbers/, perShiftMax: 15 },
  // The key space and the definitions, 12 records in all, change their voters twice.
  { names: /^former votes$/, perShiftMax: 24 },
];

/** With `--tombstones`, each shift also leaves a token, two deleted names and a replaced voter. */
const withTombstones: readonly Allowance[] = [
  ...always.map(({ names, perShiftMax }) => ({ names, perShiftMax: 2 * perShiftMax })),
  // A removed permanent node keeps its description, which names every feature.
  { names: /^member fields$/, perShiftMax: 65 + supportedFeatures.length },
  { names: /^token keys$|\.(tokens|epochs|lastFiredBy)$/, perShiftMax: 1 },
  { names: /^token fields$|\.tokens\[\]$/, perShiftMax: 8 },
  { names: /^task keys$|^changed |\.(tasks|votes|grantedAt|changed|suspects)$/, perShiftMax: 3 },
  { names: /\.tasks\[\]$/, perShiftMax: 20 },
  { names: /^register |^task fields$|\.(votes|kinds)\[\]$/, perShiftMax: 400 },
  // These grow with the product of the names and the replaced voters.
  { names: /^former votes$/, perShiftMax: Infinity },
];

/** Caches whose limits are constants of their modules, so that a run cannot lower them. */
const cacheLimits = new Map([
  ["cachedIds.ids", 20_000],
  // One trie for tasks, and one for hours.
  ["createDigestTrie.state.buckets", 2 * 4_096],
  ["createPlans.cached", 64],
  // A node has 2 of these.
  ["createShareParts.models", 2 * 256],
  ["createTaskIndex.state.columns.#shared", 1_000],
  ["createTypeVersions.known", 256],
]);

export interface Growth {
  readonly name: string;
  readonly sizes: readonly number[];
  readonly isAllowed: boolean;
}

/** The sizes that rose from each sample to the next. */
export function findGrowth(
  samples: readonly Sizes[],
  shiftsApart: number,
  leavesTombstones: boolean,
): readonly Growth[] {
  const allowances = leavesTombstones ? withTombstones : always;
  const sizesOf = (name: string) => samples.map((sample) => sample.get(name) ?? 0);

  function isAllowed(name: string, sizes: readonly number[]): boolean {
    const cache = name.replace("[]", "");
    if (cacheLimits.has(cache)) return Math.max(...sizesOf(cache)) <= cacheLimits.get(cache);
    const perShift = (sizes.at(-1) - sizes[0]) / (shiftsApart * (sizes.length - 1));
    return allowances.some(({ names, perShiftMax }) => names.test(name) && perShift <= perShiftMax);
  }

  return [...samples.at(-1).keys()].toSorted().flatMap((name) => {
    const sizes = sizesOf(name);
    const isRising = sizes.every((size, index) => index === 0 || size > sizes[index - 1]);
    return isRising ? { name, sizes, isAllowed: isAllowed(name, sizes) } : [];
  });
}
