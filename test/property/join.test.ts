/**
 * Goal: joining records is a semilattice, whatever they hold, and silent in a healthy cluster.
 * Method: fast-check over records of small domains, so that equal and conflicting facts abound.
 *
 * @module-tag smoke
 */
import { array, assert, integer, property, tuple, uniqueArray } from "fast-check";
import { describe, expect, it } from "vitest";

import { compareData } from "../../src/core/compare.ts";
import { recordDigest } from "../../src/core/reconcile/digest.ts";
import { epochOf, lastSingleVoterEpoch, shortened } from "../../src/core/record/chain.ts";
import { createRequestOf } from "../../src/core/record/create-request.ts";
import { joinRecords } from "../../src/core/record/join.ts";
import type { TaskRecord } from "../../src/core/record/record.ts";
import { anyEpoch, anyRecord, anyShares, anyValue } from "../support/arbitraries.ts";

/** Conflicts are rare in random records, so these properties get five times the usual runs. */
const runs = { numRuns: 5 * Number(process.env["BLANKET_RUNS"] ?? 600) };

type Three = [TaskRecord, TaskRecord, TaskRecord];

function withEnds(record: TaskRecord, attempts: readonly number[]): TaskRecord {
  const ends = attempts.map((n) => [n, { kind: "error", at: n }] as const);
  return { ...record, ended: Object.fromEntries(ends) };
}

function join(a: TaskRecord, b: TaskRecord): TaskRecord {
  return joinRecords(a, b).record;
}

describe("joining records", () => {
  it("is commutative, in what is kept and in what raises an alarm", async () => {
    await assert(
      property(anyRecord, anyRecord, (a, b) => {
        const one = joinRecords(a, b);
        const other = joinRecords(b, a);
        expect(one.record).toEqual(other.record);
        expect(one.alarms.toSorted(compareData)).toEqual(other.alarms.toSorted(compareData));
      }),
      runs,
    );
  });

  it("is associative", async () => {
    await assert(
      property(anyRecord, anyRecord, anyRecord, (a, b, c) => {
        expect(join(join(a, b), c)).toEqual(join(a, join(b, c)));
      }),
      runs,
    );
  });

  it("is idempotent: nothing new is the same object, without an alarm", async () => {
    await assert(
      property(anyRecord, anyRecord, (a, b) => {
        expect(joinRecords(a, structuredClone(a))).toEqual({ record: a, alarms: [] });
        expect(join(a, structuredClone(a))).toBe(a);
        const both = join(a, b);
        expect(join(both, b)).toBe(both);
        expect(join(both, a)).toBe(both);
      }),
      runs,
    );
  });

  it("keeps the newest attempts, in whatever order and grouping it hears of them", async () => {
    const anyAttempts = uniqueArray(integer({ min: 1, max: 200 }), { maxLength: 150, size: "max" });
    await assert(
      property(anyAttempts, anyAttempts, anyAttempts, anyRecord, (...[a, b, c, record]) => {
        const [one, two, three] = [a, b, c].map((numbers) => withEnds(record, numbers)) as Three;
        const all = join(join(one, two), three);
        expect(join(one, join(three, two))).toEqual(all);
        expect(join(all, one)).toBe(all);
        const newest = [...new Set([...a, ...b, ...c])].toSorted((x, y) => x - y).slice(-100);
        expect(Object.keys(all.ended).map(Number)).toEqual(newest);
      }),
      { numRuns: 300 },
    );
  });

  it("raises no alarm over parts of one truth", async () => {
    await assert(
      property(anyShares, ([a, b, c]) => {
        expect(joinRecords(a, b).alarms).toEqual([]);
        expect(joinRecords(join(a, b), c).alarms).toEqual([]);
      }),
      runs,
    );
  });
});

describe("shortened chains", () => {
  const fewer = { numRuns: runs.numRuns / 10 };
  const anyHistory = array(anyEpoch, { minLength: 1, maxLength: 6 });
  const anyCount = integer({ min: 1, max: 6 });
  const anyChain = tuple(anyHistory, anyCount).map(([epochs, kept]) => shortened(epochs, kept));

  it("join as a semilattice, even if they conflict", async () => {
    await assert(
      property(anyRecord, tuple(anyChain, anyChain, anyChain), (record, chains) => {
        const [a, b, c] = chains.map((chain) => ({ ...record, chain })) as Three;
        const both = join(a, b);
        expect(joinRecords(a, b)).toEqual(joinRecords(b, a));
        expect(join(both, c)).toEqual(join(a, join(b, c)));
        expect(join(join(both, a), b)).toBe(both);
      }),
      fewer,
    );
  });

  it("keep the digest, the epoch and the last takeover, and replace the whole chain", async () => {
    await assert(
      property(anyRecord, anyHistory, anyCount, anyCount, (record, chain, first, second) => {
        const whole = { ...record, chain };
        const short = { ...record, chain: shortened(shortened(chain, first), second) };
        expect(short.chain).toEqual(shortened(chain, Math.min(first, second)));
        expect(recordDigest(short)).toEqual(recordDigest(whole));
        expect(createRequestOf(short)).toEqual(createRequestOf(whole));
        expect(epochOf(short)).toBe(chain.length - 1);
        expect(lastSingleVoterEpoch(short.chain)).toBe(
          chain.findLastIndex(({ voters }) => voters.length === 1),
        );
        expect(join(whole, short)).toEqual(short);
      }),
      fewer,
    );
  });

  it("raise an alarm for another current epoch, and none for an earlier state", async () => {
    const anyCounts = tuple(anyCount, anyCount, anyCount);
    await assert(
      property(anyRecord, anyHistory, anyCounts, (record, chain, [length, ours, theirs]) => {
        const later = { ...record, chain: shortened(chain, ours) };
        const earlier = { ...record, chain: shortened(chain.slice(0, length), theirs) };
        expect(joinRecords(earlier, later).alarms).toEqual([]);
        expect(epochOf(join(earlier, later))).toBe(chain.length - 1);
        const other = { ...chain.at(-1), voters: ["other"] };
        const fork = shortened([...chain.slice(0, -1), other], theirs);
        expect(joinRecords(later, { ...record, chain: fork }).alarms).toMatchObject([
          { part: "chain" },
        ]);
      }),
      fewer,
    );
  });
});

describe("the order that chooses between conflicting facts", () => {
  it("is total: antisymmetric, transitive, and zero only between equals", async () => {
    await assert(
      property(anyValue, anyValue, anyValue, (a, b, c) => {
        expect(Math.sign(compareData(a, b))).toBe(-Math.sign(compareData(b, a)) + 0);
        const [least, middle, most] = [a, b, c].toSorted(compareData);
        expect(compareData(least, middle)).toBeLessThanOrEqual(0);
        expect(compareData(middle, most)).toBeLessThanOrEqual(0);
        expect(compareData(least, most)).toBeLessThanOrEqual(0);
        expect(compareData(a, structuredClone(a))).toBe(0);
        expect(compareData(a, b) === 0).toBe(JSON.stringify(a) === JSON.stringify(b));
      }),
      runs,
    );
  });
});
