/**
 * Goal: two nodes that know almost the same find it out in a few small frames, and no frame grows
 * past 64 KiB however much differs. Method: two tries of 100,000 tasks, and messages counted and
 * weighed as MessagePack. That exactly the differences are found is in
 * test/property/reconciliation.test.ts.
 */
import { pack } from "msgpackr";
import { describe, expect, it } from "vitest";

import type { TaskId } from "../../../../src/core/ids.ts";
import { limits } from "../../../../src/core/limits.ts";
import type { PeerMessage } from "../../../../src/core/peer/message.ts";
import {
  answerComparison,
  startComparison,
  stepComparison,
} from "../../../../src/core/reconcile/comparison.ts";
import { createDigestTrie, type DigestTrie } from "../../../../src/core/reconcile/trie.ts";
import { idOf, trieOf } from "../../../support/tries.ts";

const frameBytesMax = 64 * 1024;
const taskCount = 100_000;

/** Frame by frame, what `here` and `there` say until all is compared. */
function compare(here: DigestTrie, there: DigestTrie) {
  const found = { missingHere: 0, missingThere: 0, different: 0 };
  const frames: number[] = [];
  let comparison = startComparison();
  while (comparison.ask.length > 0) {
    const branches = answerComparison(there, comparison.ask);
    frames.push(
      bytesOf({
        kind: "question",
        call: frames.length,
        question: { kind: "compare", prefixes: comparison.ask },
      }),
      bytesOf({ kind: "answer", call: frames.length, answer: { kind: "branches", branches } }),
    );
    const [next, differences] = stepComparison(comparison, here, branches);
    found.missingHere += differences.missingHere.length;
    found.missingThere += differences.missingThere.length;
    found.different += differences.different.length;
    comparison = next;
  }
  return { found, frames };
}

function bytesOf(message: PeerMessage): number {
  return pack(message).length;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}

describe("a comparison", () => {
  it("finds ten differences among 100,000 tasks in five questions and some 20 KB", () => {
    const here = trieOf(3, taskCount);
    const there = trieOf(0, taskCount - 3);
    for (const n of [11, 222, 3_333, 44_444]) here.put(idOf(n), { high: 0, low: 0 });
    const { found, frames } = compare(here, there);
    expect(found).toEqual({ missingHere: 3, missingThere: 3, different: 4 });
    expect(frames.length / 2).toBeLessThanOrEqual(5);
    expect(sum(frames)).toBeLessThan(25_000);
  });

  it("tells an empty node of everything, a frame's worth at a time", () => {
    const { found, frames } = compare(createDigestTrie(), trieOf(0, taskCount));
    expect(found).toEqual({ missingHere: taskCount, missingThere: 0, different: 0 });
    expect(Math.max(...frames)).toBeLessThan(frameBytesMax);
    expect(sum(frames)).toBeLessThan(taskCount * 70);
  });

  it("is answered in one frame, also where each branch lists all the tasks it may", () => {
    const trie = createDigestTrie();
    const prefixes = Array.from({ length: 256 }, (_, n) => n.toString(16).padStart(2, "0"));
    for (const prefix of prefixes) {
      for (let n = 0; n < limits.branchTasksMax; n += 1) {
        trie.put((prefix + idOf(n).slice(2)) as TaskId, { high: n, low: n });
      }
    }
    const branches = answerComparison(trie, prefixes);
    expect(branches).toHaveLength(limits.comparedPrefixesMax);
    expect(branches.every(({ kind }) => kind === "tasks")).toBe(true);
    expect(
      bytesOf({ kind: "answer", call: 1_000_000, answer: { kind: "branches", branches } }),
    ).toBeLessThan(frameBytesMax);
  });

  it("ends where a peer answers nothing", () => {
    const [next, differences] = stepComparison(startComparison(), trieOf(0, 9), []);
    expect(next.ask).toEqual([]);
    expect(differences).toEqual({ missingHere: [], missingThere: [], different: [] });
  });
});
