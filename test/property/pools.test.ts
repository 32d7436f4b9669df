import * as fc from "fast-check";
import { expect, test } from "vitest";

import { parseTaskType } from "../../src/contract/task-type/file.ts";
import type { TaskId } from "../../src/core/ids.ts";
import { limits } from "../../src/core/limits.ts";
import { namedSpec } from "../../src/core/named/named.ts";
import { createWaiters, type Waiter } from "../../src/core/placement/pool-waiters.ts";
import { emptyPool } from "../../src/core/pool/pool.ts";
import { grant, settle } from "../../src/core/pool/step.ts";
import { formatRate, parseRate } from "../../src/core/spec/pool-rule.ts";
import { specSizeBytes } from "../../src/core/spec/spec.ts";

const rates = fc.record({
  count: fc.integer({ min: 1, max: limits.rateCountMax }),
  periodMs: fc.oneof(
    fc.integer({ min: 1_000, max: limits.ratePeriodMsMax }),
    fc.constantFrom(1_000, 60_000, 900_000, 3_600_000, 86_400_000),
  ),
});

test("a formatted rate parses to itself", async () => {
  await fc.assert(
    fc.property(rates, (rate) => {
      expect(parseRate(formatRate(rate))).toEqual(rate);
    }),
  );
});

test("any text is refused, or is a rate within the bounds", async () => {
  const parts = fc.constantFrom(
    "0",
    "1",
    "10",
    "99999999",
    "/",
    " ",
    ".",
    "-",
    "m",
    "s",
    "d",
    "ms",
  );
  const texts = fc.oneof(
    fc.string(),
    fc.array(parts).map((all) => all.join("")),
  );
  await fc.assert(
    fc.property(texts, (text) => {
      const { count, periodMs } = parseRate(text) ?? { count: 1, periodMs: 1_000 };
      expect(Number.isInteger(periodMs) && periodMs >= 1_000 && count >= 1).toBe(true);
    }),
  );
});

test.each([
  [{}, "concurrency", "limit = 2"],
  [{ limit: 0 }, "concurrency.limit", "is 0"],
  [{ limit: 1.5 }, "concurrency.limit", "is 1.5"],
  [{ limit: 401 }, "concurrency.limit", "such as 2"],
  [{ rate: "10" }, "concurrency.rate", '"10/m"'],
  [{ rate: "10/fortnight" }, "concurrency.rate", "fortnight"],
  [{ limit: 1, pool: "a b" }, "concurrency.pool", '"db"'],
  [{ limit: 1, per: "$NAME" }, "concurrency.per", "CUSTOMER"],
  [{ limit: 1, per: "TOKEN" }, "concurrency.per", "secret"],
])("a type file with %j is refused", (concurrency, key, advice) => {
  expect(parseTaskType("t", { command: "true", secrets: ["TOKEN"], concurrency })).toMatchObject({
    problems: [{ key, message: expect.stringContaining(advice) }],
  });
});

function waiterOf(index: number, fields: Partial<Waiter>): Waiter {
  return {
    id: String(index).padStart(36, "0") as TaskId,
    priority: 0,
    createdAt: 1_900_000_000_000 + index,
    needs: { type: "t", tags: [] },
    attempt: 999,
    revision: 999,
    lane: "",
    rule: { pool: "p", limit: limits.poolLimitMax },
    ...fields,
  };
}

test("the index grants the same permits as a pass over all waiting tasks", async () => {
  const task = fc.record({
    priority: fc.nat(2),
    lane: fc.constantFrom("", "a", "b"),
    needs: fc.record({ type: fc.constantFrom("t", "u"), tags: fc.constant([]) }),
    rule: fc.record({ pool: fc.constant("p"), limit: fc.integer({ min: 1, max: 4 }) }),
  });
  await fc.assert(
    fc.property(fc.array(task, { maxLength: 40, size: "max" }), (tasks) => {
      const waiters = createWaiters();
      for (const [index, fields] of tasks.entries()) waiters.add(waiterOf(index, fields));
      const all = waiters.first(tasks.length);
      expect(
        grant(
          emptyPool,
          waiters.next(emptyPool, () => true),
        ),
      ).toEqual(grant(emptyPool, all));
    }),
  );
});

test("a full pool fits in a spec, with any mix of permits and recent starts", () => {
  const isOver = () => false;
  const rule = { pool: "p", limit: 400, rate: { count: 1, periodMs: limits.ratePeriodMsMax } };
  let pool = emptyPool;
  for (let round = 0; round < 12; round += 1) {
    const applicants = Array.from({ length: 500 }, (_, offset) => round * 500 + offset).map(
      (index) => waiterOf(index, { lane: String(index).padStart(12, "0"), rule }),
    );
    pool = grant(pool, applicants);
    pool = settle(pool, () => "started", 1_900_000_000_000, isOver);
    expect(specSizeBytes(namedSpec("pool", "p".repeat(193), pool))).toBeLessThan(
      limits.specBytesMax,
    );
    pool = settle(pool, () => "spent", 1_900_000_000_000, isOver);
  }
  expect(pool.starts.length).toBeGreaterThan(800);
});
