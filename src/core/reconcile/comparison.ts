import { sameData } from "../compare.ts";
import type { TaskId } from "../ids.ts";
import { limits } from "../limits.ts";
import type { Branch } from "../peer/rpc.ts";
import { prefixesBelow, type DigestTrie } from "./trie.ts";

/** An anti-entropy round: a descent of the local and a peer's Merkle trie (docs/protocol.md). */
export interface Comparison {
  /** The prefixes for the next `compare` request. Empty when the round is complete. */
  readonly ask: readonly string[];
  /** Prefixes queued for later requests. */
  readonly later: readonly string[];
}

/** Tasks on which two nodes differ. Each list has at most about a thousand per step. */
export interface Differences {
  readonly missingHere: readonly TaskId[];
  readonly missingThere: readonly TaskId[];
  /** Both nodes have a record, and either may be ahead of the other. */
  readonly different: readonly TaskId[];
}

/** Starts at the root. Call it when the Merkle roots of two nodes differ. */
export function startComparison(): Comparison {
  return { ask: [""], later: [] };
}

/**
 * Processes the peer's response to `ask`. Exchange the returned differences before the next step,
 * so that an empty node receives its peer's tasks in batches. Branches that the peer omits, and
 * tasks that change in the meantime, are found by the next round.
 */
export function stepComparison(
  { ask, later }: Comparison,
  trie: DigestTrie,
  answer: readonly Branch[],
): readonly [Comparison, Differences] {
  const next: string[] = [];
  const local: ListedTask[] = [];
  const remote: ListedTask[] = [];
  for (const prefix of ask) {
    const ours = trie.branch(prefix);
    const theirs = answer.find((branch) => branch.prefix === prefix);
    if (theirs === undefined) continue;
    if (ours.kind === "tasks" && theirs.kind === "tasks") {
      local.push(...ours.tasks);
      remote.push(...theirs.tasks);
    } else next.push(...differingBelow(ours, theirs));
  }
  // Depth-first, which keeps the queue short however much differs.
  return [queued([...next, ...later]), differencesOf(new Map(local), new Map(remote))];
}

/** The response to a `compare` request, limited to one frame. */
export function answerComparison(trie: DigestTrie, prefixes: readonly string[]): readonly Branch[] {
  return prefixes.slice(0, limits.comparedPrefixesMax).map(trie.branch);
}

type ListedTask = Extract<Branch, { readonly kind: "tasks" }>["tasks"][number];

function queued(prefixes: readonly string[]): Comparison {
  const count = limits.comparedPrefixesMax;
  return { ask: prefixes.slice(0, count), later: prefixes.slice(count) };
}

/** The child prefixes that differ; all sixteen if only one side listed its tasks. */
function differingBelow(ours: Branch, theirs: Branch): readonly string[] {
  const isSame = (index: number) =>
    ours.kind === "children" &&
    theirs.kind === "children" &&
    sameData(ours.children[index], theirs.children[index]);
  return prefixesBelow(ours.prefix).filter((_, index) => !isSame(index));
}

function differencesOf(
  local: ReadonlyMap<TaskId, string>,
  remote: ReadonlyMap<TaskId, string>,
): Differences {
  const ours = [...local.keys()];
  return {
    missingHere: [...remote.keys()].filter((id) => !local.has(id)),
    missingThere: ours.filter((id) => !remote.has(id)),
    different: ours.filter((id) => remote.has(id) && remote.get(id) !== local.get(id)),
  };
}
