import { BlanketError } from "../../core/errors.ts";
import type { TableName } from "../../core/store/tables.ts";
import type { Database } from "../../ports/database.ts";
import type { Store, StoreRange, StoreRow } from "../../ports/store.ts";
import type { Availability } from "./availability.ts";
import type { DamageList } from "./damage-list.ts";
import { valueAt } from "./database.ts";
import { createGroupRead } from "./group-read.ts";
import { boundsOf, keyOf, keyWithin } from "./keys.ts";
import { readRows } from "./read-rows.ts";
import { type FoundRecord, recordIn } from "./stored-record.ts";

type Reader = Pick<Store, "get" | "getMany" | "scan">;

/** A `damaged` result has already been added to the damage list. */
type Found<T extends TableName> = FoundRecord<T> | { readonly kind: "absent" };

interface ReaderParts {
  readonly database: Database;
  readonly availability: Availability;
  readonly damages: DamageList;
}

/**
 * Reads records and verifies their checksums. An unreadable LevelDB block counts as damage, not as
 * a disk failure: reopening would not help, and the other records are still readable.
 */
export function createReader(parts: ReaderParts): Reader {
  const { database, availability, damages } = parts;
  const read = createGroupRead(database);
  return {
    async get(table, key) {
      availability.assertOpen();
      const found = await read(keyOf(table, key)).then(
        (stored) => understand(damages, table, key, stored),
        (error: unknown) => {
          availability.noteCorruption(error);
          return find(parts, table, key);
        },
      );
      if (found.kind === "damaged") throw damagedError(table, key, found.why);
      return found.kind === "record" ? found.value : undefined;
    },
    async getMany(table, keys) {
      const found = await findMany(parts, table, keys);
      return found.map((each) => (each.kind === "record" ? each.value : undefined));
    },
    scan: (table, range = {}) => scan(parts, table, range),
  };
}

async function find<T extends TableName>(
  parts: ReaderParts,
  table: T,
  key: string,
): Promise<Found<T>> {
  const { database, availability, damages } = parts;
  availability.assertOpen();
  let stored: Uint8Array | undefined;
  try {
    stored = await valueAt(database, keyOf(table, key));
  } catch (error) {
    availability.noteCorruption(error);
    const why = "the database cannot read it";
    damages.add(table, key, why);
    return { kind: "damaged", why };
  }
  return understand(damages, table, key, stored);
}

async function findMany<T extends TableName>(
  parts: ReaderParts,
  table: T,
  keys: readonly string[],
): Promise<readonly Found<T>[]> {
  const { database, availability, damages } = parts;
  availability.assertOpen();
  let stored: readonly (Uint8Array | undefined)[];
  try {
    stored = await database.getMany(keys.map((key) => keyOf(table, key)));
  } catch (error) {
    availability.noteCorruption(error);
    // One unreadable key fails the whole call, so read the keys one by one.
    return Promise.all(keys.map((key) => find(parts, table, key)));
  }
  return keys.map((key, index) => understand(damages, table, key, stored[index]));
}

async function* scan<T extends TableName>(
  { database, availability, damages }: ReaderParts,
  table: T,
  range: StoreRange,
): AsyncGenerator<StoreRow<T>, void> {
  availability.assertOpen();
  const bounds = { ...boundsOf(table, range), limit: range.limit ?? -1 };
  for await (const rows of readRows(database, bounds, availability)) {
    for (const [databaseKey, stored] of rows) {
      const key = keyWithin(table, databaseKey);
      const found = understand(damages, table, key, stored);
      yield { key, value: found.kind === "record" ? found.value : undefined };
    }
  }
}

function understand<T extends TableName>(
  damages: DamageList,
  table: T,
  key: string,
  stored: Uint8Array | undefined,
): Found<T> {
  if (stored === undefined) return { kind: "absent" };
  const found = recordIn(table, key, stored);
  if (found.kind === "damaged") damages.add(table, key, found.why);
  return found;
}

function damagedError(table: TableName, key: string, why: string): BlanketError {
  return new BlanketError(
    "RECORD_DAMAGED",
    `Record ${key} in table ${table} is damaged: ${why}; check the disk, and recreate the missing data.`,
    { table, key, why },
  );
}
