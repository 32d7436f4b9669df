// A half-written file outlasts the record of the step that left it. So when a node deletes that
// record, it keeps a note in `meta`, until a later writer of the path is deleted too.

import { formerWriter, type Writer } from "../../core/output/creates.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { StoreOperation } from "../../ports/store.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Replica } from "./replica.ts";

type Ports = Pick<EnginePorts, "store" | "hash">;

/** The tasks that may have written to the path of a `creates`, also removed and deleted ones. */
export async function writersOf(ports: Ports, replica: Replica, path: string): Promise<Writer[]> {
  // Memory comes first, because a deletion writes its note before it leaves memory.
  const listed = replica.rows.writersOf(path).map(({ account, finishedAt, bucket }) => ({
    account,
    finishedAt,
    isSuccess: bucket === "SUCCESS",
  }));
  const removed = [...replica.removedWriters.values()].filter((one) => one.path === path);
  return [...listed, ...removed, ...(await notesOf(ports, path)).values()];
}

/** The changes of notes that belong into the batch which deletes these records. */
export async function notesAfter(
  ports: Ports,
  records: readonly TaskRecord[],
): Promise<readonly StoreOperation[]> {
  const operations: StoreOperation[] = [];
  const deleted = records.flatMap((record) => {
    const writer = formerWriter(record);
    return writer ? { ...writer, id: record.id } : [];
  });
  for (const path of new Set(deleted.map((writer) => writer.path))) {
    const notes = await notesOf(ports, path);
    const all = new Map(notes);
    for (const { id, path: own, ...writer } of deleted)
      if (own === path) all.set(prefixOf(ports, path) + id, writer);
    for (const [key, writer] of all) {
      const isOutdated = [...all.values()].some(
        ({ account, finishedAt }) => account === writer.account && finishedAt > writer.finishedAt,
      );
      if (!writer.isSuccess && !isOutdated)
        operations.push({ kind: "put", table: "meta", key, value: JSON.stringify(writer) });
      else if (notes.has(key)) operations.push({ kind: "delete", table: "meta", key });
    }
  }
  return operations;
}

async function notesOf(ports: Ports, path: string): Promise<ReadonlyMap<string, Writer>> {
  const from = prefixOf(ports, path);
  const notes = new Map<string, Writer>();
  for await (const { key, value } of ports.store.scan("meta", { from, to: `${from}~` })) {
    // A damaged note still shows that a writer failed.
    notes.set(key, value === undefined ? longAgo : JSON.parse(String(value)));
  }
  return notes;
}

const longAgo: Writer = { finishedAt: 1, isSuccess: false };

function prefixOf({ hash }: Ports, path: string): string {
  return `unfinished/${hash(path)}/`;
}
