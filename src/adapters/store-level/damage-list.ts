import type { TableName } from "../../core/store/tables.ts";
import type { DatabaseOperation } from "../../ports/database.ts";
import type { Log } from "../../ports/log.ts";
import type { Metrics } from "../../ports/metrics.ts";
import { keyOf } from "./keys.ts";

/** Damaged records that have been seen and not yet overwritten. */
export interface DamageList {
  /** Notifies the listeners, the log and the metrics once per record. */
  add(table: TableName, key: string, why: string): void;
  /** Removes the records that these operations overwrote or deleted. */
  mend(operations: readonly DatabaseOperation[]): void;
  onDamaged(listener: (table: TableName, key: string) => void): void;
  size(): number;
}

export function createDamageList(log: Log, metrics: Metrics | undefined): DamageList {
  const damaged = new Set<string>();
  const listeners: ((table: TableName, key: string) => void)[] = [];
  return {
    add(table, key, why) {
      const databaseKey = keyOf(table, key);
      if (damaged.has(databaseKey)) return;
      damaged.add(databaseKey);
      log.error("a stored record is damaged and is treated as missing", {
        table,
        record: key,
        why,
      });
      metrics?.count("records_damaged_total");
      for (const listener of listeners) listener(table, key);
    },
    mend(operations) {
      if (damaged.size === 0) return;
      for (const { key } of operations) damaged.delete(key);
    },
    onDamaged(listener) {
      listeners.push(listener);
    },
    size: () => damaged.size,
  };
}
