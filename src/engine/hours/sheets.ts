import { firstKeptDay, type Sheet, type SheetId } from "../../core/hours/sheet.ts";
import type { Digest } from "../../core/reconcile/digest.ts";
import { murmur3 } from "../../core/reconcile/murmur.ts";
import { createDigestTrie, type DigestTrie } from "../../core/reconcile/trie.ts";
import type { Store, StoreOperation } from "../../ports/store.ts";
import { assertWritable, type Session } from "../base/session.ts";

/**
 * This node's copy of all nodes' sheets. It shows only versions that are on disk: if a peer saw one
 * that a crash then undid, the attempt would be counted again in another sheet.
 */
export interface Sheets {
  readonly trie: DigestTrie;
  readonly stored: ReadonlyMap<SheetId, Sheet>;
  /** The days of the damaged sheets that no peer has replaced. */
  damagedDays(): readonly number[];
  /** 0 until there are as many days as are kept. */
  firstKeptDay(): number;
  /** Returns the writes for those that are new. Call `settle` once they are on disk. */
  prepare(sheets: readonly Sheet[]): readonly StoreOperation[];
  settle(operations: readonly StoreOperation[]): void;
  load(store: Store): Promise<void>;
  reset(): void;
}

/** The key has the day, so that it is known even if the value is damaged. */
function keyOf({ day, id }: Sheet): string {
  return `${day}/${id}`;
}

export function sheetWrite(sheet: Sheet): StoreOperation {
  return { kind: "put", table: "hours", key: keyOf(sheet), value: sheet };
}

interface State {
  readonly trie: DigestTrie;
  readonly stored: Map<SheetId, Sheet>;
  /** The versions that are being written. */
  readonly pending: Map<SheetId, number>;
  readonly creationDays: Set<number>;
  readonly damagedKeys: Set<string>;
  /** Deletions that wait for the next write of a sheet. */
  readonly expired: StoreOperation[];
  firstDay: number;
}

export function createSheets(): Sheets {
  const state: State = {
    trie: createDigestTrie(),
    stored: new Map(),
    pending: new Map(),
    creationDays: new Set(),
    damagedKeys: new Set(),
    expired: [],
    firstDay: 0,
  };
  const { trie, stored, pending, damagedKeys, expired } = state;
  return {
    trie,
    stored,
    damagedDays: () => Array.from(damagedKeys, (key) => Number.parseInt(key, 10)),
    firstKeptDay: () => state.firstDay,
    prepare(sheets) {
      const writes: StoreOperation[] = [];
      for (const sheet of sheets) {
        const { id, version, createdOn } = sheet;
        const known = pending.get(id) ?? stored.get(id)?.version ?? 0;
        if (version <= known || createdOn < state.firstDay) continue;
        pending.set(id, version);
        writes.push(sheetWrite(sheet));
      }
      return writes.length === 0 ? [] : [...expired.splice(0), ...writes];
    },
    settle(operations) {
      for (const each of operations)
        if (each.kind === "put" && each.table === "hours") put(state, each.value);
    },
    async load(store) {
      for await (const { key, value } of store.scan("hours")) {
        if (value === undefined) damagedKeys.add(key);
        else put(state, value);
      }
    },
    reset() {
      for (const each of [trie, stored, pending, state.creationDays, damagedKeys]) each.clear();
      expired.length = 0;
      state.firstDay = 0;
    },
  };
}

function put(state: State, sheet: Sheet): void {
  const { id, version, createdOn } = sheet;
  if (state.pending.get(id) === version) state.pending.delete(id);
  if (version <= (state.stored.get(id)?.version ?? 0)) return;
  state.stored.set(id, sheet);
  state.trie.put(id, digestOf(sheet));
  state.damagedKeys.delete(keyOf(sheet));
  if (state.creationDays.has(createdOn)) return;
  state.creationDays.add(createdOn);
  state.firstDay = firstKeptDay(state.creationDays);
  if (state.firstDay > 0) prune(state);
}

function prune({ stored, trie, creationDays, expired, firstDay }: State): void {
  for (const sheet of stored.values()) {
    if (sheet.createdOn >= firstDay) continue;
    stored.delete(sheet.id);
    trie.remove(sheet.id);
    creationDays.delete(sheet.createdOn);
    expired.push({ kind: "delete", table: "hours", key: keyOf(sheet) });
  }
}

function digestOf({ id, version }: Sheet): Digest {
  const words = [Number.parseInt(id.slice(0, 8), 16), Number.parseInt(id.slice(-8), 16), version];
  return { high: murmur3(words, 1), low: murmur3(words, 2) };
}

interface SheetsDeps {
  readonly session: Session;
  readonly options: { readonly name: string };
  readonly ports: { readonly store: Store };
  readonly sheets: Sheets;
}

/** Resolves when these versions, or later ones, are on disk. @throws STORE_UNAVAILABLE */
export async function mergeSheets(deps: SheetsDeps, copies: readonly Sheet[]): Promise<void> {
  const { ports, sheets } = deps;
  // A write that is refused during a reload would stay pending, and never be repeated.
  assertWritable(deps);
  if (copies.every(({ id, version }) => version <= (sheets.stored.get(id)?.version ?? 0))) return;
  // Even an empty write waits for the earlier ones, which may have these versions.
  const operations = sheets.prepare(copies);
  await ports.store.write(operations, { canWait: true });
  sheets.settle(operations);
}
