import { decodeRecord, encodeRecord } from "../../contract/records/records.ts";
import type { StoreTables, TableName } from "../../core/store/tables.ts";
import { seal, unseal } from "./envelope.ts";
import { keyOf } from "./keys.ts";

export type FoundRecord<T extends TableName> =
  | { readonly kind: "record"; readonly value: StoreTables[T] }
  | { readonly kind: "damaged"; readonly why: string };

/** The bytes to store under `keyOf(table, key)`. @throws INTERNAL if the record is invalid */
export function storedBytes<T extends TableName>(
  table: T,
  key: string,
  value: StoreTables[T],
): Uint8Array {
  return seal(keyOf(table, key), encodeRecord(table, value));
}

export function recordIn<T extends TableName>(
  table: T,
  key: string,
  stored: Uint8Array,
): FoundRecord<T> {
  const payload = unseal(keyOf(table, key), stored);
  if (payload === undefined) return { kind: "damaged", why: "its checksum does not match" };
  const decoded = decodeRecord(table, payload);
  switch (decoded.kind) {
    case "record":
      return decoded;
    case "newer":
      return {
        kind: "damaged",
        why: `it was written by a newer version of Blanket (record version ${decoded.version})`,
      };
    case "malformed":
      return { kind: "damaged", why: "it does not match the table's schema" };
  }
}
