import type { TaskId } from "../../core/ids.ts";
import { valueIn } from "../../core/named/named.ts";
import type { NamedKind, NamedValues } from "../../core/named/values.ts";
import { recordKindOf } from "../../core/record/kind.ts";
import type { TaskRecord } from "../../core/record/record.ts";

/** A named record that exists, as it is on this node's disk. */
export interface NamedEntry<K extends NamedKind> {
  readonly id: TaskId;
  readonly name: string;
  readonly revision: number;
  readonly value: NamedValues[K];
}

/** This node's named records, by kind and name. */
export interface NamedIndex {
  get<K extends NamedKind>(kind: K, name: string): NamedValues[K] | undefined;
  /** Sorted by name. */
  all<K extends NamedKind>(kind: K): readonly NamedEntry<K>[];
  /** Includes the records of deleted names, which are kept. */
  records(): readonly TaskRecord[];
  /** Indexes a record that is on disk. Ignores other kinds of records. */
  put(record: TaskRecord): void;
  /** Calls `listener` with the name of each record of this kind that is loaded or changed. */
  onChange(kind: NamedKind, listener: (name: string, record: TaskRecord) => void): void;
  reset(): void;
}

export function createNamedIndex(): NamedIndex {
  const kinds = new Map<string, Map<string, TaskRecord>>();
  const listeners = new Map<string, readonly ((name: string, record: TaskRecord) => void)[]>();
  return {
    get: (kind, name) => valueIn(kinds.get(kind)?.get(name), kind),
    all: (kind) =>
      [...(kinds.get(kind) ?? [])]
        .flatMap(([name, record]) => {
          const value = valueIn(record, kind);
          const revision = record.decided.value.rev;
          return value === undefined ? [] : [{ id: record.id, name, revision, value }];
        })
        .toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    records: () => [...kinds.values()].flatMap((records) => [...records.values()]),
    put(record) {
      const { named } = record.decided.spec;
      if (named === undefined || recordKindOf(record) !== "named") return;
      const records = kinds.get(named.kind) ?? new Map<string, TaskRecord>();
      kinds.set(named.kind, records.set(named.name, record));
      for (const listener of listeners.get(named.kind) ?? []) listener(named.name, record);
    },
    onChange: (kind, listener) =>
      void listeners.set(kind, [...(listeners.get(kind) ?? []), listener]),
    reset: () => kinds.clear(),
  };
}
