import type { Keyring } from "../../../src/core/access/keyring.ts";
import type { StoreTables, TableName } from "../../../src/core/store/tables.ts";
import type { StoreOperation, StoreRange } from "../../../src/ports/store.ts";
import { foundingKeyring } from "../../doubles/memory-keyring.ts";
import type { Chance } from "../../support/chance.ts";

/** What of a disk does not work. */
export interface DiskFault {
  /** The batch that fails first is on the disk all the same. */
  readonly isWritten: boolean;
  /** What is on it can't be read either. */
  readonly isUnreadable: boolean;
}

/** The disk of one machine: what is on it is synced, and outlives every process. */
export interface SimDisk {
  get<T extends TableName>(table: T, key: string): StoreTables[T] | undefined;
  /** In key order. */
  rows<T extends TableName>(
    table: T,
    range?: StoreRange,
  ): readonly (readonly [key: string, value: StoreTables[T]])[];
  apply(operations: readonly StoreOperation[]): void;
  /** Keeps what is on it now; the returned function puts that back, or onto another disk. */
  backUp(): (onto?: SimDisk) => void;
  /** Has exactly these rows from now on. */
  fill(rows: SimRows): void;
  /** From now on the checksum of this record fails, until it is written anew. */
  damage(table: TableName, key: string): void;
  isDamaged(table: TableName, key: string): boolean;
  damagedKeys(table: TableName): readonly string[];
  /** Also if it has been written anew since, so that it may have lost what only this disk knew. */
  wasDamaged(table: TableName, key: string): boolean;
  /** How long the next sync takes, the next read, and the next work on directories. */
  syncMs(): number;
  readMs(): number;
  directoryMs(): number;
  /** The cluster secrets in `cluster.json`. */
  keyring: Keyring;
  /** The unfinished files of large transfers, by hash. */
  readonly incoming: Map<string, Uint8Array>;
  /** Absent while all is well. */
  fault: DiskFault | undefined;
  /** Multiplies the time of each sync. */
  slowness: number;
}

type SimRows = readonly (readonly [TableName, ReadonlyMap<string, unknown>])[];

/** `synced` hears of each batch once it can't be lost any more. */
export function createSimDisk(
  chance: Chance,
  synced: (operations: readonly StoreOperation[]) => void,
): SimDisk {
  const tables = new Map<TableName, Map<string, unknown>>();
  const damaged = new Set<string>();
  const everDamaged = new Set<string>();
  const usualMs = 0.2 + chance.float() * 8;

  function table<T extends TableName>(name: T): Map<string, StoreTables[T]> {
    const there = tables.get(name) ?? new Map<string, unknown>();
    tables.set(name, there);
    return there as Map<string, StoreTables[T]>;
  }

  return {
    fault: undefined,
    slowness: 1,
    incoming: new Map(),
    keyring: foundingKeyring,
    get: (name, key) => table(name).get(key),
    rows(name, { from = "", to, limit = Number.POSITIVE_INFINITY } = {}) {
      return [...table(name)]
        .filter(([key]) => key >= from && (to === undefined || key < to))
        .toSorted(([one], [other]) => (one < other ? -1 : 1))
        .slice(0, limit);
    },
    apply(operations) {
      for (const operation of operations) {
        damaged.delete(`${operation.table}/${operation.key}`);
        if (operation.kind === "delete") table(operation.table).delete(operation.key);
        else table<TableName>(operation.table).set(operation.key, operation.value);
      }
      synced(operations);
    },
    backUp() {
      const kept = [...tables].map(([name, rows]) => [name, new Map(rows)] as const);
      return (onto) => (onto ?? this).fill(kept);
    },
    fill(kept) {
      tables.clear();
      for (const [name, rows] of kept) tables.set(name, new Map(rows));
    },
    damage(name, key) {
      for (const keys of [damaged, everDamaged]) keys.add(`${name}/${key}`);
    },
    damagedKeys: (name) =>
      [...damaged].flatMap((key) => (key.startsWith(`${name}/`) ? key.slice(name.length + 1) : [])),
    wasDamaged: (name, key) => everDamaged.has(`${name}/${key}`),
    isDamaged: (name, key) => damaged.has(`${name}/${key}`),
    syncMs() {
      // Now and then a disk has something else to do first.
      const isBusy = chance.holds(0.01);
      return usualMs * this.slowness * (0.5 + chance.float()) * (isBusy ? 50 : 1);
    },
    // A type may include large files.
    directoryMs: () => chance.float() * (chance.holds(0.05) ? 2_000 : 1),
    readMs: () => 0.05 + chance.float() * 0.5,
  };
}
