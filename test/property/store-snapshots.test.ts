/**
 * Goal: a scan through a store plug-in sees the database as it was at the first page.
 * Method: random writes between the pages, on a map that answers like a plug-in.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import type { Call, Change, Row } from "../../src/plugins/store/calls.ts";
import { keepOldValues, readSnapshot } from "../../src/plugins/store/snapshots.ts";

const changes = fc.array(fc.tuple(fc.nat(12), fc.option(fc.nat(255), { freq: 3 })));

test("writes between the pages of a scan do not show", async () => {
  const sizes = fc.integer({ min: 1, max: 5 });
  const property = fc.property(changes, fc.array(changes), sizes, async (first, later, size) => {
    const data = new Map<number, number>();
    const apply = (all: typeof first) => {
      for (const [key, value] of all) {
        if (value === null) data.delete(key);
        else data.set(key, value);
      }
    };
    const rows = () =>
      [...data].toSorted(([a], [b]) => a - b).map(([k, v]): Row => [Buffer.of(k), Buffer.of(v)]);
    const call: Call = async (method, params) => {
      const { keys, start, limit } = params as { keys: Buffer[]; start: Buffer; limit: number };
      if (method === "scan")
        return rows()
          .filter(([key]) => start.compare(key) <= 0)
          .slice(0, limit);
      return keys.slice(0, 2).map((key) => rows().find(([it]) => key.equals(it))?.[1] ?? null);
    };
    apply(first);
    const expected = rows();
    const snapshot = { range: { start: Buffer.of(), end: null }, before: new Map() };
    const seen: Row[] = [];
    for (let page = 0; ; page += 1) {
      const found = await readSnapshot(call, snapshot, size);
      if (found.length === 0) break;
      seen.push(...found);
      const next = later[page] ?? [];
      await keepOldValues(
        call,
        [snapshot],
        next.map(([key]): Change => [Buffer.of(key), null]),
      );
      apply(next);
    }
    expect(seen).toEqual(expected);
  });
  await fc.assert(property);
});
