import { Compile } from "typebox/compile";

import { assert } from "../../core/errors.ts";
import type { StoreTables, TableName } from "../../core/store/tables.ts";
import { pack, unpack } from "./message-pack.ts";
import { recordSchemas, recordVersions } from "./record-schemas.ts";

export type DecodedRecord<T extends TableName> =
  | { readonly kind: "record"; readonly value: StoreTables[T] }
  /** Written by a newer version of Blanket, in a format that this one cannot read. */
  | { readonly kind: "newer"; readonly version: number }
  /** Invalid MessagePack, or does not match the table's schema. */
  | { readonly kind: "malformed" };

const validators = {
  meta: Compile(recordSchemas.meta),
  task: Compile(recordSchemas.task),
  register: Compile(recordSchemas.register),
  journal: Compile(recordSchemas.journal),
  gone: Compile(recordSchemas.gone),
  worker: Compile(recordSchemas.worker),
  draft: Compile(recordSchemas.draft),
  pending: Compile(recordSchemas.pending),
  member: Compile(recordSchemas.member),
  token: Compile(recordSchemas.token),
  summary: Compile(recordSchemas.summary),
  changed: Compile(recordSchemas.changed),
  hours: Compile(recordSchemas.hours),
} as const satisfies Record<TableName, { Check(value: unknown): boolean }>;

/**
 * Encodes `{ version, record }` as MessagePack.
 *
 * @throws INTERNAL if the record does not match the table's schema. This exposes the bug while its
 * caller is on the stack, instead of leaving an unreadable record for the next start.
 */
export function encodeRecord<T extends TableName>(table: T, record: StoreTables[T]): Uint8Array {
  assert(
    validators[table].Check(record),
    `a record for the table ${table} does not match its schema`,
  );
  return pack({ version: recordVersions[table], record });
}

/** Preserves fields that this version does not know. Never throws. */
export function decodeRecord<T extends TableName>(table: T, bytes: Uint8Array): DecodedRecord<T> {
  const envelope = unpack(bytes);
  if (!isEnvelope(envelope)) return { kind: "malformed" };
  const { version, record } = envelope;
  if (version > recordVersions[table]) return { kind: "newer", version };
  if (!isRecordOf(table, record)) return { kind: "malformed" };
  return { kind: "record", value: record };
}

interface Envelope {
  readonly version: number;
  readonly record: unknown;
}

function isEnvelope(value: unknown): value is Envelope {
  return (
    typeof value === "object" &&
    value !== null &&
    "version" in value &&
    Number.isInteger(value.version) &&
    "record" in value
  );
}

function isRecordOf<T extends TableName>(table: T, record: unknown): record is StoreTables[T] {
  return validators[table].Check(record);
}
