/**
 * Goal: a delta says all that is new to those who know what was known before, whatever else they
 * have heard. Method: fast-check over records of one task, as different as can be. BLANKET_RUNS
 * says how many cases are tried.
 *
 * @module-tag smoke
 */
import { assert, property, tuple, type Arbitrary } from "fast-check";
import { describe, expect, it } from "vitest";

import { applyDelta, deltaBetween } from "../../src/core/peer/delta-between.ts";
import { epochOf } from "../../src/core/record/chain.ts";
import { joinRecords } from "../../src/core/record/join.ts";
import type { TaskRecord } from "../../src/core/record/record.ts";
import { anyLaterFields, anyRecord } from "../support/arbitraries.ts";
import { contentOf } from "../support/values.ts";

const runs = { numRuns: Number(process.env["BLANKET_RUNS"] ?? 2_000) };

/** Records that share what never changes, each with the content and epoch that its value names. */
const anyThree: Arbitrary<readonly [TaskRecord, TaskRecord, TaskRecord]> = tuple(
  anyRecord,
  tuple(anyRecord, anyLaterFields),
  tuple(anyRecord, anyLaterFields),
).map(([first, ...others]) => {
  const [second, third] = others.map(([record, later]) => {
    const { chain, decided, started, ended, late, removed, forced } = record;
    return { ...first, ...later, chain, decided, started, ended, late, removed, forced };
  });
  return [withContent(first), withContent(second ?? first), withContent(third ?? first)];
});

function withContent(record: TaskRecord): TaskRecord {
  const { spec } = contentOf(record.decided.value.specHash);
  const epoch = Math.min(record.decided.epoch, epochOf(record));
  return { ...record, decided: { ...record.decided, epoch, spec } };
}

function join(a: TaskRecord, b: TaskRecord): TaskRecord {
  return joinRecords(a, b).record;
}

/** What `known` becomes by a delta; undefined where it must fetch the whole record. */
function told(
  known: TaskRecord,
  before: TaskRecord | undefined,
  after: TaskRecord,
): TaskRecord | undefined {
  const delta = deltaBetween(before, after);
  if (delta === undefined) return known;
  if (delta.kind === "task") return join(known, delta.record);
  const record = delta.kind === "change" ? applyDelta(known, delta) : undefined;
  return record === undefined ? undefined : join(known, record);
}

describe("a delta between two records", () => {
  it("makes of the first what joining the second makes of it", async () => {
    await assert(
      property(anyThree, ([before, after]) => {
        expect(told(before, before, after)).toEqual(join(before, after));
      }),
      runs,
    );
  });

  it("does the same to whoever knows more, unless it names a content that is not there", async () => {
    await assert(
      property(anyThree, ([before, after, other]) => {
        const known = join(before, other);
        const record = told(known, before, after);
        if (record === undefined) {
          expect(after.decided.value.specHash).not.toBe(known.decided.value.specHash);
        } else expect(record).toEqual(join(known, after));
      }),
      runs,
    );
  });

  it("is nothing where they say the same, and the whole record where there was none", async () => {
    await assert(
      property(anyRecord, (record) => {
        expect(deltaBetween(record, structuredClone(record))).toBeUndefined();
        expect(deltaBetween(undefined, record)).toEqual({ kind: "task", record });
      }),
      runs,
    );
  });
});
