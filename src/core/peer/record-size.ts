import { BlanketError } from "../errors.ts";
import { limits } from "../limits.ts";
import { recordKindOf } from "../record/kind.ts";
import type { TaskRecord } from "../record/record.ts";

/** Present in a node's status only if some record is large. */
export interface RecordWarnings {
  /** The number of unfinished records over `limits.recordWarningBytes`. */
  readonly largeCount: number;
  readonly largest: readonly { readonly name: string; readonly bytes: number }[];
  /** The members that last ran a release which is too old for this cluster. */
  readonly outdatedNodes: readonly string[];
  readonly hasShortChains: boolean;
}

/** The record's size in a frame, without the attempts, which are left out if they do not fit. */
export function recordBytes(record: TaskRecord): number {
  return packedBytes({ ...record, started: {}, ended: {} });
}

/** A noun phrase, such as "the schedule backup". */
export function describeRecord(record: TaskRecord): string {
  const { named } = record.decided.spec;
  if (named !== undefined) return `the ${named.kind} ${named.name}`.trimEnd();
  return recordKindOf(record) === "key-space" ? "the key space" : `the task ${record.id}`;
}

/** `isProposed` says that voters may have accepted the change. @throws RECORD_TOO_LARGE */
export function assertSendable(record: TaskRecord, { isProposed = false } = {}): void {
  const bytes = recordBytes(record);
  const bytesMax = limits.recordBytesMax;
  if (bytes <= bytesMax) return;
  const result = isProposed ? "the change was not confirmed" : "nothing was changed";
  throw new BlanketError(
    "RECORD_TOO_LARGE",
    `the record of ${describeRecord(record)} is too large to send between nodes (${bytes} bytes; the limit is ${bytesMax}), so ${result}; run \`blanket doctor\` for the remedy.`,
    { id: record.id, bytes, bytesMax },
  );
}

const encoder = new TextEncoder();

/** The size as MessagePack, or slightly more. JSON can be six times as large, due to escapes. */
function packedBytes(value: unknown): number {
  if (typeof value === "string") return textBytes(value);
  if (typeof value === "number") return numberBytes(value);
  if (typeof value !== "object" || value === null) return 1;
  const items: readonly unknown[] = Object.values(value);
  let bytes = items.length < 16 ? 1 : 5;
  for (const item of items) bytes += packedBytes(item);
  if (!Array.isArray(value)) for (const key of Object.keys(value)) bytes += textBytes(key);
  return bytes;
}

function textBytes(text: string): number {
  const bytes = /[\u0080-\uffff]/.test(text) ? encoder.encode(text).length : text.length;
  if (bytes < 32) return 1 + bytes;
  return (bytes < 256 ? 2 : 5) + bytes;
}

function numberBytes(value: number): number {
  if (!Number.isInteger(value) || value < 0 || value >= 2 ** 32) return 9;
  if (value < 128) return 1;
  return value < 2 ** 16 ? 3 : 5;
}
