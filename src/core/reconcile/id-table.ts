import { detachedId, type TaskId } from "../ids.ts";

/**
 * Assigns each task id a slot: a small integer that indexes the caller's typed arrays. An id takes
 * 24 bytes here and no object, so a million of them cost the garbage collector nothing. The slot of
 * a removed id is reused.
 */
export interface IdTable {
  /** Returns -1 if the id is absent. */
  find(id: TaskId): number;
  /** The id must be absent. */
  add(id: TaskId): number;
  remove(slot: number): void;
  idAt(slot: number): TaskId;
  /** Like `idAt`, but cheaper if the string may never be needed. */
  packedAt(slot: number): PackedId;
  /** Orders two slots like their ids. */
  compare(a: number, b: number): number;
  /** The slots of the ids that start with `prefix`, in no particular order. */
  withPrefix(prefix: string): Iterable<number>;
  size(): number;
}

/** A UUID as four 32-bit words, or any other id as it is. */
export type PackedId = readonly [number, number, number, number] | TaskId;

/** A chained hash table. Ids are hashes already, so their leading bits select the chain. */
interface State {
  /** Four for each slot. */
  words: Int32Array;
  /** The first slot of each chain, or -1. There are as many chains as slots. */
  heads: Int32Array;
  /** For each slot, the next one in its chain, or -1. */
  next: Int32Array;
  /** 32 minus the number of bits that select a chain. */
  shift: number;
  /** The number of slots that have ever been used. */
  used: number;
  /**
   * Slots from this one on are in no chain yet. Linking misses the CPU's cache, and a loop that
   * does nothing else overlaps those misses, which matters when a million ids are added at once.
   */
  linked: number;
  readonly free: number[];
  /** The schemas accept any string as an id, so those that are not UUIDs are kept in maps. */
  readonly otherSlots: Map<TaskId, number>;
  readonly otherIds: Map<number, TaskId>;
}

const firstBits = 4;

export function createIdTable(): IdTable {
  const state: State = {
    words: new Int32Array(4 << firstBits),
    heads: new Int32Array(1 << firstBits).fill(-1),
    next: new Int32Array(1 << firstBits),
    shift: 32 - firstBits,
    used: 0,
    linked: 0,
    free: [],
    otherSlots: new Map(),
    otherIds: new Map(),
  };
  return {
    find: (id) => find(state, id),
    add: (id) => add(state, id),
    remove: (slot) => remove(state, slot),
    idAt: (slot) => unpackId(packedAt(state, slot)),
    packedAt: (slot) => packedAt(state, slot),
    compare: (a, b) => compare(state, a, b),
    withPrefix: (prefix) => withPrefix(state, prefix),
    size: () => state.used - state.free.length,
  };
}

/** Returns `column`, or a larger copy if it is shorter than `length`. */
export function withRoom<T extends Int32Array | Float64Array>(column: T, length: number): T {
  if (length <= column.length) return column;
  const Column = column.constructor as new (length: number) => T;
  const larger = new Column(Math.max(length, column.length * 2));
  larger.set(column);
  return larger;
}

const dashes = [8, 13, 18, 23];
/** Where the 32 digits are among the 36 characters of a UUID. */
const digitPlaces = Array.from({ length: 36 }, (_, place) => place).filter(
  (place) => !dashes.includes(place),
);
const digitCodes = Array.from({ length: 16 }, (_, digit) => digit.toString(16).charCodeAt(0));
const digitValues = Int8Array.from({ length: 128 }, (_, code) => digitCodes.indexOf(code));
const dashCode = "-".charCodeAt(0);

/** The result of the last `parse`. One id is often looked up several times in a row. */
const parsed = { id: "", isUuid: false, words: new Int32Array(4) };

function parse(id: string): boolean {
  if (id === parsed.id) return parsed.isUuid;
  let [word, signs] = [0, 0];
  for (let digit = 0; digit < 32; digit += 1) {
    const value = digitValues[id.charCodeAt(digitPlaces[digit] ?? 0)] ?? -1;
    signs |= value;
    word = (word << 4) | value;
    parsed.words[digit >> 3] = word;
  }
  parsed.id = id;
  parsed.isUuid =
    signs >= 0 && id.length === 36 && dashes.every((place) => id.charCodeAt(place) === dashCode);
  return parsed.isUuid;
}

const codes = Array.from({ length: 36 }, () => dashCode);

export function unpackId(packed: PackedId): TaskId {
  if (typeof packed === "string") return packed;
  for (let digit = 0; digit < 32; digit += 1) {
    const value = ((packed[digit >> 3] ?? 0) >>> (28 - 4 * (digit & 7))) & 15;
    codes[digitPlaces[digit] ?? 0] = digitCodes[value] ?? 0;
  }
  return String.fromCharCode(...codes) as TaskId;
}

function packedAt({ words, otherIds }: State, slot: number): PackedId {
  const other = otherIds.size > 0 ? otherIds.get(slot) : undefined;
  const at = slot * 4;
  return other ?? [words[at] ?? 0, words[at + 1] ?? 0, words[at + 2] ?? 0, words[at + 3] ?? 0];
}

function find(state: State, id: TaskId): number {
  const { words, heads, next, shift, otherSlots } = linkAll(state);
  if (!parse(id)) return otherSlots.get(id) ?? -1;
  const wanted = parsed.words;
  let slot = heads[(wanted[0] ?? 0) >>> shift] ?? -1;
  for (; slot >= 0; slot = next[slot] ?? -1) {
    let same = 0;
    while (same < 4 && words[slot * 4 + same] === wanted[same]) same += 1;
    if (same === 4) break;
  }
  return slot;
}

function add(state: State, id: TaskId): number {
  if (state.free.length === 0 && state.used === state.next.length) grow(state);
  const slot = state.free.pop() ?? state.used++;
  if (parse(id)) {
    for (let word = 0; word < 4; word += 1) state.words[slot * 4 + word] = parsed.words[word] ?? 0;
    if (slot < state.linked) link(state, slot);
  } else {
    const own = detachedId(id);
    state.otherSlots.set(own, slot);
    state.otherIds.set(slot, own);
  }
  return slot;
}

function link({ words, heads, next, shift }: State, slot: number): void {
  const chain = (words[slot * 4] ?? 0) >>> shift;
  next[slot] = heads[chain] ?? -1;
  heads[chain] = slot;
}

function linkAll(state: State): State {
  const { used, otherIds } = state;
  for (let slot = state.linked; slot < used; slot += 1) {
    if (otherIds.size === 0 || !otherIds.has(slot)) link(state, slot);
  }
  state.linked = used;
  return state;
}

/** Doubles the table, whose slots are all in use. */
function grow(state: State): void {
  const { used } = state;
  state.words = withRoom(state.words, used * 8);
  state.heads = new Int32Array(used * 2).fill(-1);
  state.next = new Int32Array(used * 2);
  state.shift -= 1;
  state.linked = 0;
}

function remove(state: State, slot: number): void {
  const { words, heads, next, shift, otherIds } = linkAll(state);
  state.free.push(slot);
  const other = otherIds.get(slot);
  if (other !== undefined) {
    otherIds.delete(slot);
    state.otherSlots.delete(other);
    return;
  }
  const chain = (words[slot * 4] ?? 0) >>> shift;
  let before = -1;
  for (let each = heads[chain] ?? -1; each !== slot; each = next[each] ?? -1) before = each;
  if (before < 0) heads[chain] = next[slot] ?? -1;
  else next[before] = next[slot] ?? -1;
}

function compare(state: State, a: number, b: number): number {
  const { words, otherIds } = state;
  if (a === b) return 0;
  if (otherIds.size > 0) {
    return unpackId(packedAt(state, a)) < unpackId(packedAt(state, b)) ? -1 : 1;
  }
  let word = 0;
  while (word < 3 && words[a * 4 + word] === words[b * 4 + word]) word += 1;
  return (words[a * 4 + word] ?? 0) >>> 0 < (words[b * 4 + word] ?? 0) >>> 0 ? -1 : 1;
}

function* withPrefix(state: State, prefix: string): Generator<number> {
  const { heads, next, shift } = linkAll(state);
  for (const [id, slot] of state.otherSlots) if (id.startsWith(prefix)) yield slot;
  const start = prefix.slice(0, 8);
  if (!/^[0-9a-f]*$/.test(start)) return;
  const first = Number.parseInt(start.padEnd(8, "0"), 16) >>> shift;
  const last = Number.parseInt(start.padEnd(8, "f"), 16) >>> shift;
  for (let chain = first; chain <= last; chain += 1) {
    for (let slot = heads[chain] ?? -1; slot >= 0; slot = next[slot] ?? -1) {
      if (unpackId(packedAt(state, slot)).startsWith(prefix)) yield slot;
    }
  }
}
