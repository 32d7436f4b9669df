/**
 * Goal: a start from summaries finds exactly what the records say, after a crash between any two
 * writes, after damage, and after a version without summaries has used the store.
 * Method: random writes with blocks of three tasks, on a store that stops at a random write.
 */
import { array, assert, property, constantFrom, nat, record } from "fast-check";
import { expect, it } from "vitest";

import { BlanketError } from "../../src/core/errors.ts";
import type { TaskId } from "../../src/core/ids.ts";
import type { TaskRecord } from "../../src/core/record/record.ts";
import type { TableName } from "../../src/core/store/tables.ts";
import { createSummaries } from "../../src/engine/replica/summaries/summaries.ts";
import { summaryOf } from "../../src/engine/replica/summaries/summary.ts";
import type { Store, StoreOperation } from "../../src/ports/store.ts";
import { createSimDisk, type SimDisk } from "../sim/host/sim-disk.ts";
import type { Chance } from "../support/chance.ts";
import { storedTask, taskIdAt } from "../support/stored.ts";
import { ada, closed, noon, open, spec } from "../support/values.ts";

const anyChange = record({
  number: nat(15),
  kind: constantFrom("open", "ended", "ended", "ended", "removed", "deleted"),
  /** Microtasks before the next write, which lands in any step of a packing. */
  pause: nat(12),
});
const anyBoot = record({
  changes: array(anyChange, { maxLength: 40, size: "max" }),
  writesMax: nat(100),
  event: constantFrom("none", "none", "none", "older version", "summary", "changed", "lost block"),
});

function operationOf(number: number, kind: string, seq: number): StoreOperation {
  const key = taskIdAt(number);
  if (kind === "deleted") return { kind: "delete", table: "task", key };
  const outcome = { kind: "success", at: noon + 100 + seq } as const;
  const value = kind === "open" ? open() : closed({ owner: ada, seq, outcome });
  const parts = { decided: { epoch: 0, value, spec }, removed: kind === "removed" };
  return { kind: "put", table: "task", key, value: storedTask(number, parts) };
}

/** Writes after the first `writesMax` are lost, as if the process had been killed. */
function storeOn(disk: SimDisk, writesMax: number): Store {
  const intact = (table: TableName, key: string) =>
    disk.isDamaged(table, key) ? undefined : disk.get(table, key);
  let writes = 0;
  return {
    async write(operations: readonly StoreOperation[]) {
      if ((writes += 1) > writesMax) throw new Error("killed");
      disk.apply(operations);
    },
    async get(table: TableName, key: string) {
      if (disk.isDamaged(table, key)) throw new BlanketError("RECORD_DAMAGED", key);
      return disk.get(table, key);
    },
    getMany: async (table: TableName, keys: string[]) => keys.map((key) => intact(table, key)),
    async *scan(table: TableName) {
      for (const [key] of disk.rows(table)) yield { key, value: intact(table, key) };
    },
    onDamaged() {},
    status: () => ({ open: writes <= writesMax, corrupted: false }),
  } as unknown as Store;
}

async function start(disk: SimDisk, boot: number, writesMax: number) {
  const log = { debug() {}, info() {}, warn() {}, error() {} };
  const session = { boot, phase: "ready" as "ready" | "stopping" };
  const options = { nodeId: ada, version: { version: "1" } };
  const summaries = createSummaries(
    { ports: { store: storeOn(disk, writesMax), log }, options, session },
    3,
  );
  let found: (readonly [TaskId, unknown])[] = [];
  await summaries.load({
    summary: (each) => void found.push([each.id, each]),
    record: (id, task) => void found.push([id, task && essenceOf(task)]),
    discardSummaries: () => void (found = []),
  });
  const stored = disk.rows("task").map(([id, task]) => [id, essenceOf(task)]);
  expect(found.toSorted(([a], [b]) => (a < b ? -1 : 1))).toEqual(stored);
  return { summaries, session };
}

function essenceOf(task: TaskRecord): unknown {
  return summaryOf(task.id, task) ?? task;
}

function befall(disk: SimDisk, event: string): void {
  const table = event === "changed" ? "changed" : "summary";
  const key = disk.rows(table).at(-1)?.[0];
  if (event === "none" || key === undefined) return;
  if (event === "lost block") disk.apply([{ kind: "delete", table, key }]);
  else disk.damage(table, key);
}

it("a start finds what the records say", async () => {
  let fastStarts = 0;
  await assert(
    property(array(anyBoot, { maxLength: 6, size: "max" }), async (boots) => {
      const disk = createSimDisk({ float: () => 0 } as Chance, () => {});
      let [boot, seq] = [0, 0];
      for (const { changes, writesMax, event } of boots) {
        const operations = changes.map(({ number, kind }) => operationOf(number, kind, (seq += 1)));
        boot += 1;
        if (event === "older version") {
          disk.apply(operations);
          continue;
        }
        const node = await start(disk, boot, writesMax).catch((error: Error) => {
          if (error.message !== "killed") throw error;
        });
        if (node === undefined) continue;
        if (node.summaries.hasUnreadRecords()) fastStarts += 1;
        for (const [index, operation] of operations.entries()) {
          node.summaries.store.write([operation]).catch(() => undefined);
          for (let left = changes[index]?.pause ?? 0; left > 0; left -= 1) await Promise.resolve();
        }
        node.session.phase = "stopping";
        befall(disk, event);
      }
      await start(disk, boot + 1, Infinity);
    }),
  );
  expect(fastStarts).toBeGreaterThan(0);
});
