import { sameData } from "../compare.ts";
import type { TaskId } from "../ids.ts";
import { limits } from "../limits.ts";
import type { Branch } from "../peer/rpc.ts";
import { prefixesBelow, type DigestTrie } from "./trie.ts";

/** One node's way down its own trie and a peer's at once (PROTOCOL section 9, "Reconciliation"). */
export interface Comparison {
  /** Prefixes that the next question `compare` names; none are left when all was compared. */
  readonly ask: readonly string[];
  /** Those that wait for later questions. */
  readonly later: readonly string[];
}

/** Tasks that two nodes know differently: a thousand a round and kind at most. */
export interface Differences {
  readonly missingHere: readonly TaskId[];
  readonly missingThere: readonly TaskId[];
  /** Both have a record; either may know what the other does not. */
  readonly different: readonly TaskId[];
}

/** To be stepped through where the roots of two nodes differ. */
export function startComparison(): Comparison {
  return { ask: [""], later: [] };
}

/**
 * Takes in the peer's answer to `ask`. An empty node finds its peer's tasks piece by piece: what a
 * round tells is to be exchanged before the next one. What a peer does not answer, and what changes
 * meanwhile, still differs at the next comparison.
 */
export function stepComparison(
  { ask, later }: Comparison,
  trie: DigestTrie,
  answer: readonly Branch[],
): readonly [Comparison, Differences] {
  const next: string[] = [];
  const here: ListedTask[] = [];
  const there: ListedTask[] = [];
  for (const prefix of ask) {
    const ours = trie.branch(prefix);
    const theirs = answer.find((branch) => branch.prefix === prefix);
    if (theirs === undefined) continue;
    if (ours.kind === "tasks" && theirs.kind === "tasks") {
      here.push(...ours.tasks);
      there.push(...theirs.tasks);
    } else next.push(...differingBelow(ours, theirs));
  }
  // Down before aside: few prefixes wait, however much differs.
  return [queued([...next, ...later]), differencesOf(new Map(here), new Map(there))];
}

/** The answer to a question `compare`, within one frame. */
export function answerComparison(trie: DigestTrie, prefixes: readonly string[]): readonly Branch[] {
  return prefixes.slice(0, limits.comparedPrefixesMax).map(trie.branch);
}

type ListedTask = Extract<Branch, { readonly kind: "tasks" }>["tasks"][number];

function queued(prefixes: readonly string[]): Comparison {
  const count = limits.comparedPrefixesMax;
  return { ask: prefixes.slice(0, count), later: prefixes.slice(count) };
}

/** All sixteen where only one side has so few tasks that it lists them. */
function differingBelow(ours: Branch, theirs: Branch): readonly string[] {
  const isSame = (index: number) =>
    ours.kind === "children" &&
    theirs.kind === "children" &&
    sameData(ours.children[index], theirs.children[index]);
  return prefixesBelow(ours.prefix).filter((_, index) => !isSame(index));
}

function differencesOf(
  here: ReadonlyMap<TaskId, string>,
  there: ReadonlyMap<TaskId, string>,
): Differences {
  const ours = [...here.keys()];
  return {
    missingHere: [...there.keys()].filter((id) => !here.has(id)),
    missingThere: ours.filter((id) => !there.has(id)),
    different: ours.filter((id) => there.has(id) && there.get(id) !== here.get(id)),
  };
}
