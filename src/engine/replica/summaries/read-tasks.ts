import { BlanketError } from "../../../core/errors.ts";
import type { TaskId } from "../../../core/ids.ts";
import { createIdTable, type IdTable } from "../../../core/reconcile/id-table.ts";
import type { TaskRecord } from "../../../core/record/record.ts";
import type { Store, StoreOperation } from "../../../ports/store.ts";
import { chunksOf } from "../../base/chunks.ts";
import { type Ledger, stampOf } from "./ledger.ts";
import { type Summary, summaryOf, unpackBlock } from "./summary.ts";

/** Receives each stored task once, either as a summary or as a record. */
export interface TaskSink {
  summary(summary: Summary): void;
  /** `record` is undefined if it is damaged. */
  record(id: TaskId, record: TaskRecord | undefined): void;
  /** The summaries so far turned out to be unusable. No record has been passed yet. */
  discardSummaries(): void;
}

export interface Reading {
  readonly store: Store;
  readonly ledger: Ledger;
  readonly sink: TaskSink;
  readonly blockTasks: number;
}

/** Keys in each read or write. */
export const chunkKeys = 1_000;

/**
 * A rebuild sorts this many blocks' tasks by age. Tasks expire in that order, so their deletion
 * then rewrites few blocks.
 */
const sortedBlocks = 50;

/** Returns false, before it passes any record, unless all marks and `blocks` blocks are intact. */
export async function readSummarized(reading: Reading, blocks: number): Promise<boolean> {
  const { store, ledger, sink } = reading;
  // Faster to look up than the ledger's set, which would hash each id.
  const marked = createIdTable();
  for await (const { key, value } of store.scan("changed")) {
    if (value === undefined) return false;
    marked.add(key as TaskId);
    ledger.changed.add(key as TaskId);
  }
  for await (const { key, value } of store.scan("summary")) {
    if (value === undefined) return false;
    readBlock(reading, marked, Number(key), unpackBlock(value));
  }
  if (ledger.blocks !== blocks || store.status().corrupted) return false;
  for (const ids of chunksOf([...ledger.changed], chunkKeys)) {
    const records = await store.getMany("task", ids);
    const damaged = await Promise.all(
      ids.filter((_, index) => !records[index]).map((id) => damagedId(store, id)),
    );
    for (const [index, id] of ids.entries()) {
      const record = records[index];
      if (record === undefined && !damaged.includes(id)) {
        ledger.settled.set(id, undefined);
        continue;
      }
      const summary = record && summaryOf(id, record);
      if (summary !== undefined) ledger.settled.set(id, summary);
      sink.record(id, record);
    }
  }
  return true;
}

/** One pass, so that each id is parsed once for all the tables that it enters. */
function readBlock(
  { ledger, sink }: Reading,
  marked: IdTable,
  number: number,
  block: readonly Summary[],
): void {
  ledger.noteBlock(number);
  for (const summary of block) {
    ledger.noteTask(summary.id, number);
    if (marked.find(summary.id) < 0) sink.summary(summary);
  }
}

/** Tells a damaged record from a deleted one, which `getMany` does not. */
async function damagedId(store: Store, id: TaskId): Promise<TaskId | undefined> {
  return (await unlessDamaged(store.get("task", id), true)) === true ? id : undefined;
}

export function unlessDamaged<T, U>(read: Promise<T>, otherwise: U): Promise<T | U> {
  return read.catch((error: unknown) => {
    if (error instanceof BlanketError && error.code === "RECORD_DAMAGED") return otherwise;
    throw error;
  });
}

/** Reads every record, and writes the blocks that they fill. The two tables must be empty. */
export async function readAll({ store, ledger, sink, blockTasks }: Reading): Promise<void> {
  let held: Summary[] = [];
  async function writeFullBlocks(): Promise<void> {
    const sorted = held.toSorted((a, b) => a.row.createdAt - b.row.createdAt);
    held = sorted.splice(sorted.length - (sorted.length % blockTasks));
    const blocks = chunksOf(sorted, blockTasks);
    await Promise.all(blocks.map((block) => store.write([stampOf(""), ledger.addBlock(block)])));
  }
  for await (const { key, value } of store.scan("task")) {
    const id = key as TaskId;
    sink.record(id, value);
    const summary = value && summaryOf(id, value);
    if (summary === undefined) ledger.changed.add(id);
    else if (held.push(summary) === sortedBlocks * blockTasks) await writeFullBlocks();
  }
  await writeFullBlocks();
  for (const summary of held) {
    ledger.changed.add(summary.id);
    ledger.settled.set(summary.id, summary);
  }
}

export async function deleteSummaries(store: Store): Promise<void> {
  const deletions: StoreOperation[] = [stampOf("")];
  for (const table of ["summary", "changed"] as const) {
    for await (const { key } of store.scan(table)) deletions.push({ kind: "delete", table, key });
  }
  await Promise.all(chunksOf(deletions, chunkKeys).map((chunk) => store.write(chunk)));
}
