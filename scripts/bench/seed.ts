import { openLevelStore } from "../../src/adapters/store-level/store-level.ts";
import { taskIdOf } from "../../src/core/ids.ts";
import { limits } from "../../src/core/limits.ts";
import type { TaskRecord } from "../../src/core/record/record.ts";
import type { RegisterState } from "../../src/core/register/acceptor-state.ts";
import { stampOf } from "../../src/engine/replica/summaries/ledger.ts";
import { sha256 } from "../../src/node/sha256.ts";
import type { Store, StoreOperation } from "../../src/ports/store.ts";

/** Says nothing. */
export const silentLog = { debug() {}, info() {}, warn() {}, error() {} };

/** The numbers of seeded tasks begin here: far above those of any real one. */
const firstSeq = 1_000_000;

/** A million tasks then fit into the week in which no limit deletes them. */
const spacingMs = 500;

/**
 * Adds `count` copies of a finished task to a stopped node, which gives real records without
 * running that many commands. `seeded` is the number of copies that it already has.
 * `vary` changes each copy.
 */
export async function seedFinished(
  storeDirectory: string,
  count: number,
  seeded = 0,
  vary: (record: TaskRecord, number: number) => TaskRecord = (record) => record,
): Promise<void> {
  const store = await openLevelStore(
    { log: silentLog },
    { directory: storeDirectory, module: "level" },
  );
  try {
    const pattern = await findPattern(store);
    const ageMs = Date.now() - pattern.record.createdAt;
    // The node's summaries lack the copies, so it must rebuild them.
    let operations: StoreOperation[] = [stampOf("")];
    let written = Promise.resolve();
    for (let index = 0; index < count; index += 1) {
      const number = seeded + index + 1;
      const varied = { ...pattern, record: vary(pattern.record, number) };
      operations.push(...copyOf(varied, firstSeq + number, number * spacingMs - ageMs));
      if (operations.length < limits.batchOperationsMax && index < count - 1) continue;
      await written;
      written = store.write(operations);
      operations = [];
    }
    await written;
  } finally {
    await store.close();
  }
}

interface Pattern {
  readonly record: TaskRecord;
  readonly register: RegisterState | undefined;
}

async function findPattern(store: Store): Promise<Pattern> {
  for await (const { value: record } of store.scan("task")) {
    if (record?.decided.value.phase !== "CLOSED") continue;
    return { record, register: await store.get("register", `${record.id}/0`) };
  }
  throw new Error("The node has no finished task to copy.");
}

function copyOf({ record, register }: Pattern, seq: number, agoMs: number): StoreOperation[] {
  const { origin, boot } = record;
  const id = taskIdOf(sha256, {
    kind: "origin",
    origin,
    boot,
    seq,
  });
  const copy = { ...earlier(record, agoMs), id, seq };
  const put: StoreOperation = { kind: "put", table: "task", key: id, value: copy };
  if (register === undefined) return [put];
  const value = { ...register, id, seq };
  return [put, { kind: "put", table: "register", key: `${id}/0`, value }];
}

/** The same record as of a while ago. */
function earlier(record: TaskRecord, agoMs: number): TaskRecord {
  const { value } = record.decided;
  if (value.phase !== "CLOSED" || value.outcome === undefined) return record;
  const outcome = { ...value.outcome, at: value.outcome.at - agoMs };
  const started = Object.entries(record.started).map(([attempt, facts]) => [
    attempt,
    { ...facts, at: facts.at - agoMs },
  ]);
  return {
    ...record,
    createdAt: record.createdAt - agoMs,
    started: Object.fromEntries(started),
    decided: { ...record.decided, value: { ...value, outcome } },
  };
}
