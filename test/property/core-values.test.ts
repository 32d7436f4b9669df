/**
 * Goal: ids, canonical bytes, times, suggestions and sorted lists hold for any input.
 * Method: fast-check against the platform's own calendar, JSON and sort.
 */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import { canonicalBytes, type Canonical } from "../../src/core/canonical.ts";
import { didYouMean } from "../../src/core/did-you-mean.ts";
import { isTaskId, isTaskIdPrefix, taskIdOf, type NodeId } from "../../src/core/ids.ts";
import { rfc3339 } from "../../src/core/rfc3339.ts";
import { createSortedList } from "../../src/core/sorted-list.ts";
import { sha256 as hash } from "../../src/node/sha256.ts";

const runs = { numRuns: Number(process.env["BLANKET_RUNS"] ?? 100) };
const text = (value: Canonical): string => new TextDecoder().decode(canonicalBytes(value));

const canonicalArbitrary = fc.letrec<{ value: Canonical }>((tie) => ({
  value: fc.oneof(
    fc.constant(null),
    fc.boolean(),
    fc.maxSafeInteger(),
    fc.string(),
    fc.array(tie("value"), { maxLength: 4 }),
    fc.dictionary(fc.string(), tie("value"), { maxKeys: 4, noNullPrototype: true }),
  ),
})).value;

describe("canonical bytes", () => {
  it("are equal exactly for equal values", async () => {
    await fc.assert(
      fc.property(canonicalArbitrary, canonicalArbitrary, (a, b) => {
        const isSame = JSON.stringify(sorted(a)) === JSON.stringify(sorted(b));
        expect(text(a) === text(b)).toBe(isSame);
      }),
      runs,
    );
  });

  it("do not depend on the order of members, and leave out absent ones", () => {
    expect(text({ b: 1, a: 2 })).toBe(text({ a: 2, b: 1 }));
    expect(text({ a: 1, b: undefined })).toBe(text({ a: 1 }));
    expect(text([-0])).toBe(text([0]));
  });

  it("refuse numbers that have no exact form", () => {
    for (const value of [0.5, Number.NaN, Infinity, 2 ** 60]) {
      expect(() => canonicalBytes(value)).toThrow(RangeError);
    }
  });
});

/** JSON with members in order; fast-check's negative zero counts as zero. */
function sorted(value: Canonical): unknown {
  if (Array.isArray(value)) return value.map((each: Canonical) => sorted(each));
  if (value === null || typeof value !== "object") return Object.is(value, -0) ? 0 : value;
  const members = Object.entries(value)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, member]) => [name, sorted(member ?? null)]);
  return { members };
}

describe("task ids", () => {
  it("are version 8 UUIDs, and equal exactly for equal sources", async () => {
    await fc.assert(
      fc.property(fc.string(), fc.nat(), fc.nat(), fc.nat(), (origin, boot, a, b) => {
        const idOf = (seq: number) =>
          taskIdOf(hash, { kind: "origin", origin: origin as NodeId, boot, seq });
        expect(isTaskId(idOf(a))).toBe(true);
        expect(idOf(a) === idOf(b)).toBe(a === b);
      }),
      runs,
    );
  });

  it("never agree between kinds of sources", () => {
    const key = taskIdOf(hash, { kind: "key", namespace: "", key: "k" });
    const origin = taskIdOf(hash, { kind: "origin", origin: "" as NodeId, boot: 0, seq: 0 });
    expect(new Set([key, origin]).size).toBe(2);
    expect(isTaskId(key.toUpperCase())).toBe(false);
  });

  it("are recognised by a beginning of hexadecimal digits", () => {
    expect(isTaskIdPrefix("9ab0")).toBe(true);
    expect(isTaskIdPrefix("")).toBe(false);
    expect(isTaskIdPrefix("xyz")).toBe(false);
    expect(isTaskIdPrefix("a".repeat(37))).toBe(false);
  });
});

describe("RFC 3339 times", () => {
  it("are those of the platform's calendar", async () => {
    const milliseconds = fc.integer({ min: -2_208_988_800_000, max: 253_402_300_799_999 });
    await fc.assert(
      fc.property(milliseconds, (time) => {
        expect(rfc3339(time)).toBe(new Date(time).toISOString());
      }),
    );
  });

  it("stop at the ends of the range that RFC 3339 has", () => {
    const last = "9999-12-31T23:59:59.999Z";
    const first = "0000-01-01T00:00:00.000Z";
    expect([3e14, 9e15, Infinity, NaN].map(rfc3339)).toEqual([last, last, last, last]);
    expect([-9e15, -Infinity].map(rfc3339)).toEqual([first, first]);
  });
});

describe("suggestions", () => {
  it("find a name with a slip of the finger, and nothing for something else", () => {
    const names = ["bash_task", "echo_task", "python_hello"];
    expect(didYouMean("bash_taks", names)).toBe("bash_task");
    expect(didYouMean("pyton_hello", names)).toBe("python_hello");
    expect(didYouMean("render", names)).toBeUndefined();
    expect(didYouMean("", names)).toBeUndefined();
  });
});

describe("sorted lists", () => {
  it("hold what was put in and not taken out, in order", async () => {
    await fc.assert(
      fc.property(fc.uniqueArray(fc.integer()), fc.uniqueArray(fc.integer()), (items, more) => {
        const list = createSortedList<number>((a, b) => a - b);
        for (const item of items) list.insert(item);
        for (const item of more.filter((each) => !items.includes(each))) list.insert(item);
        const all = [...new Set([...items, ...more])].toSorted((a, b) => a - b);
        expect(list.items).toEqual(all);
        const half = all.filter((_, index) => index % 2 === 0);
        for (const item of half) expect(list.remove(item)).toBe(true);
        for (const item of half) expect(list.remove(item)).toBe(false);
        expect(list.items).toEqual(all.filter((_, index) => index % 2 === 1));
      }),
    );
  });
});

it("a time is formatted as toISOString does", async () => {
  const times = fc.array(fc.double({ min: -6e13, max: 2.5e14, noNaN: true }), { maxLength: 4 });
  await fc.assert(
    fc.property(times, fc.integer({ min: -70_000, max: 70_000 }), (starts, step) => {
      for (const time of starts.flatMap((start) => [start, start + step]))
        expect(rfc3339(time)).toBe(new Date(time).toISOString());
    }),
  );
});
