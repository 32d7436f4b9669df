/**
 * Goal: reconciliation is set difference: it finds the tasks that two nodes know differently and no
 * others, and after the exchange both hold the join of all records.
 * Method: fast-check over sets of records whose ids crowd below some prefixes, so that the way down
 * is short here and long there. BLANKET_RUNS says how many cases are tried.
 *
 * @module-tag smoke
 */
import {
  array,
  assert,
  boolean,
  constantFrom,
  integer,
  nat,
  option,
  property,
  tuple,
  type Arbitrary,
} from "fast-check";
import { describe, expect, it } from "vitest";

import { compareData, sameData } from "../../src/core/compare.ts";
import type { TaskId } from "../../src/core/ids.ts";
import type { Branch } from "../../src/core/peer/rpc.ts";
import {
  answerComparison,
  startComparison,
  stepComparison,
  type Differences,
} from "../../src/core/reconcile/comparison.ts";
import { recordDigest, type Digest } from "../../src/core/reconcile/digest.ts";
import { createDigestTrie, type DigestTrie } from "../../src/core/reconcile/trie.ts";
import { joinRecords } from "../../src/core/record/join.ts";
import type { TaskRecord } from "../../src/core/record/record.ts";
import { anyLaterFields, anyShares } from "../support/arbitraries.ts";

const runs = { numRuns: Number(process.env["BLANKET_RUNS"] ?? 300) };
const many = { maxLength: 150, size: "max" } as const;

/** Zeros but for three digits: the first three, the next, or those after the first dash. */
const anyId: Arbitrary<TaskId> = tuple(constantFrom(0, 3, 9), nat(0xfff)).map(([place, n]) => {
  const zeros = "00000000-0000-8000-8000-000000000000";
  const digits = n.toString(16).padStart(3, "0");
  return (zeros.slice(0, place) + digits + zeros.slice(place + 3)) as TaskId;
});

describe("a trie", () => {
  const anyDigest = tuple(integer(), integer()).map(([high, low]): Digest => ({ high, low }));

  it("follows from what is in it, whatever was there before and in whatever order it came", async () => {
    await assert(
      property(array(tuple(anyId, anyDigest, boolean()), many), (changes) => {
        const trie = createDigestTrie();
        const kept = new Map<TaskId, Digest>();
        for (const [id, digest] of changes) trie.put(id, digest);
        for (const [id, digest, isKept] of changes) {
          if (isKept) {
            trie.put(id, digest);
            kept.set(id, digest);
          } else {
            trie.remove(id);
            kept.delete(id);
          }
        }
        const rebuilt = createDigestTrie();
        for (const [id, digest] of [...kept].toReversed()) rebuilt.put(id, digest);
        expect([trie.size(), trie.root()]).toEqual([kept.size, rebuilt.root()]);
        for (const prefix of ["", "0", "00", "000", "0000", "00000000-0000-8"]) {
          expect(inOrder(trie.branch(prefix))).toEqual(inOrder(rebuilt.branch(prefix)));
        }
      }),
      runs,
    );
  });
});

function inOrder(branch: Branch): Branch {
  return branch.kind === "children"
    ? branch
    : { ...branch, tasks: branch.tasks.toSorted(compareData) };
}

type Records = ReadonlyMap<TaskId, TaskRecord>;

/** What two nodes of one cluster hold: of each task some of what there is to know, or nothing. */
const anyTwoSets: Arbitrary<readonly [Records, Records]> = tuple(
  array(tuple(anyShares, anyLaterFields), { minLength: 1, maxLength: 3 }),
  array(tuple(anyId, nat(2), option(nat(2)), option(nat(2))), many),
).map(([tasks, holdings]) => {
  const [here, there] = [new Map<TaskId, TaskRecord>(), new Map<TaskId, TaskRecord>()];
  for (const [id, index, ours, theirs] of holdings) {
    const [shares, later] = tasks[index % tasks.length] ?? [];
    for (const [set, share] of [
      [here, ours],
      [there, theirs],
    ] as const) {
      const record = shares?.[share ?? -1];
      // One of the three nodes runs a later version.
      if (record !== undefined) set.set(id, { ...record, ...(share === 1 ? later : {}), id });
    }
  }
  return [here, there];
});

function trieOf(records: Records): DigestTrie {
  const trie = createDigestTrie();
  for (const [id, record] of records) trie.put(id, recordDigest(record));
  return trie;
}

/** Asks and answers until all is compared. */
function compare(here: DigestTrie, there: DigestTrie, tell: (found: Differences) => void): void {
  let comparison = startComparison();
  while (comparison.ask.length > 0) {
    const answer = answerComparison(there, comparison.ask);
    const [next, differences] = stepComparison(comparison, here, answer);
    tell(differences);
    comparison = next;
  }
}

describe("a comparison", () => {
  it("finds exactly the tasks of which two nodes know different things", async () => {
    await assert(
      property(anyTwoSets, ([here, there]) => {
        const found = { missingHere: [], missingThere: [], different: [] } as {
          [K in keyof Differences]: TaskId[];
        };
        compare(trieOf(here), trieOf(there), (differences) => {
          found.missingHere.push(...differences.missingHere);
          found.missingThere.push(...differences.missingThere);
          found.different.push(...differences.different);
        });
        const ours = [...here.keys()];
        const isDifferent = (id: TaskId) => there.has(id) && !sameData(here.get(id), there.get(id));
        expect(found.missingHere.toSorted()).toEqual(
          [...there.keys()].filter((id) => !here.has(id)).toSorted(),
        );
        expect(found.missingThere.toSorted()).toEqual(
          ours.filter((id) => !there.has(id)).toSorted(),
        );
        expect(found.different.toSorted()).toEqual(ours.filter(isDifferent).toSorted());
      }),
      runs,
    );
  });

  it("leaves both with the join of all records, once each round's differences are exchanged", async () => {
    await assert(
      property(anyTwoSets, ([here, there]) => {
        const [ours, theirs] = [new Map(here), new Map(there)];
        const [trie, peer] = [trieOf(ours), trieOf(theirs)];
        compare(trie, peer, ({ missingHere, missingThere, different }) => {
          for (const id of [...missingHere, ...different]) {
            trie.put(id, recordDigest(take(ours, theirs.get(id))));
          }
          for (const id of [...missingThere, ...different]) {
            peer.put(id, recordDigest(take(theirs, ours.get(id))));
          }
        });
        const all = new Map(here);
        for (const record of there.values()) take(all, record);
        const isJoined = ([id, record]: readonly [TaskId, TaskRecord]) =>
          sameData(ours.get(id), record) && sameData(theirs.get(id), record);
        expect([...all].filter((entry) => !isJoined(entry))).toEqual([]);
        expect([ours.size, theirs.size]).toEqual([all.size, all.size]);
        expect(trie.root()).toBe(peer.root());
      }),
      runs,
    );
  });
});

/** Joins what a node is told with what it has. */
function take(records: Map<TaskId, TaskRecord>, told: TaskRecord | undefined): TaskRecord {
  if (told === undefined) throw new Error("a task was named that the peer does not have");
  const known = records.get(told.id);
  const record = known === undefined ? told : joinRecords(known, told).record;
  records.set(told.id, record);
  return record;
}
