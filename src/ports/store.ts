import type { StoreTables, TableName } from "../core/store/tables.ts";

/** One operation in a batch. */
export type StoreOperation = {
  readonly [T in TableName]:
    | {
        readonly kind: "put";
        readonly table: T;
        readonly key: string;
        readonly value: StoreTables[T];
      }
    | { readonly kind: "delete"; readonly table: T; readonly key: string };
}[TableName];

export interface WriteOptions {
  /** The write may wait a few milliseconds to share a batch with a later one. Its order is kept. */
  readonly canWait?: boolean;
}

/** One row of a scan. `value` is undefined if the stored bytes are damaged. */
export interface StoreRow<T extends TableName> {
  readonly key: string;
  readonly value: StoreTables[T] | undefined;
}

/** The keys from `from` (inclusive) to `to` (exclusive), up to `limit` rows. */
export interface StoreRange {
  readonly from?: string;
  readonly to?: string;
  readonly limit?: number;
}

/**
 * The durable tables of one node. Each record has a checksum and is never returned if that fails;
 * `get` throws RECORD_DAMAGED instead. After any failed read or write, every method throws
 * STORE_UNAVAILABLE until `reopen` resolves.
 */
export interface Store {
  /**
   * Writes the operations atomically and syncs them. Calls in the same turn of the event loop share
   * a batch, in call order. A rejected batch may or may not be on disk; `reopen` and read to find
   * out.
   */
  write(operations: readonly StoreOperation[], options?: WriteOptions): Promise<void>;
  get<T extends TableName>(table: T, key: string): Promise<StoreTables[T] | undefined>;
  /** In the order of `keys`. Damaged records count as absent and are reported to `onDamaged`. */
  getMany<T extends TableName>(
    table: T,
    keys: readonly string[],
  ): Promise<readonly (StoreTables[T] | undefined)[]>;
  /** In key order. */
  scan<T extends TableName>(table: T, range?: StoreRange): AsyncIterable<StoreRow<T>>;
  /** Closes and reopens the database, which LevelDB requires after any I/O error. */
  reopen(): Promise<void>;
  /** Fires once when the store becomes unusable (disk full, I/O error), until `reopen`. */
  onFailure(listener: (cause: unknown) => void): void;
  /** Fires for each damaged record when it is first found. */
  onDamaged(listener: (table: TableName, key: string) => void): void;
  status(): StoreStatus;
  close(): Promise<void>;
}

/** Reported by `/ops/status/`. */
export interface StoreStatus {
  readonly driver: string;
  readonly open: boolean;
  /** Writes that are waiting for their batch. */
  readonly pending: number;
  readonly batches: number;
  readonly operations: number;
  /** Damaged records that were found and have not been rewritten. */
  readonly damaged: number;
  /**
   * Synced records were lost in this or an earlier run (`meta/corrupted`), so this identity must
   * never vote again.
   */
  readonly corrupted: boolean;
  readonly lastError: string | null;
}
