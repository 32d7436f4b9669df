import { epochOf } from "../record/chain.ts";
import { extensionFields } from "../record/extension-fields.ts";
import type { TaskRecord } from "../record/record.ts";
import { murmur3 } from "./murmur.ts";

/** A 64-bit hash of a task record, as two signed 32-bit integers. */
export interface Digest {
  readonly high: number;
  readonly low: number;
}

/**
 * Hashes a record for anti-entropy. Equal records have equal digests, and different ones almost
 * never do.
 *
 * It takes about a microsecond because facts are write-once and need not be hashed in full. A
 * decided value is identified by its (epoch, seq) and whether it is closed, a chain by its epoch,
 * and an attempt's start or end by its number and time. Extension fields are hashed in full. All
 * versions must compute the same digest, or they would exchange equal records forever.
 */
export function recordDigest(record: TaskRecord): Digest {
  const { id, decided, started, ended, late, removed, forced } = record;
  const isClosed = decided.value.phase === "CLOSED";
  const flags = (removed ? 1 : 0) + (forced ? 2 : 0) + (isClosed ? 4 : 0);
  const words = [epochOf(record) + 1, decided.epoch, decided.value.seq, flags];
  addText(words, id);
  for (const facts of [started, ended, late]) addAttempts(words, facts);
  const extensions = extensionFields(record);
  if (Object.keys(extensions).length > 0) addText(words, dataText(extensions));
  return { high: murmur3(words, 0), low: murmur3(words, 1) };
}

/** The wire form: sixteen hexadecimal digits. */
export function digestText({ high, low }: Digest): string {
  return wordText(high) + wordText(low);
}

function wordText(word: number): string {
  return (word >>> 0).toString(16).padStart(8, "0");
}

/** Appends the length, then two UTF-16 code units per word. */
function addText(words: number[], text: string): void {
  words.push(text.length);
  for (let index = 0; index < text.length; index += 2) {
    words.push((text.charCodeAt(index) << 16) | text.charCodeAt(index + 1));
  }
}

type Facts = Readonly<Record<number, { readonly at: number }>>;

/** Relies on JavaScript listing integer keys in ascending order. */
function addAttempts(words: number[], facts: Facts): void {
  const attempts = Object.keys(facts);
  words.push(attempts.length);
  for (const attempt of attempts) {
    // An array of only 32-bit integers is several times faster.
    words.push(Number(attempt), (facts[Number(attempt)]?.at ?? 0) | 0);
  }
}

/**
 * Serializes plain data independently of key order. Unlike `canonicalBytes` it accepts any number,
 * because a newer version's fields must never make this version throw.
 */
function dataText(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value !== "object" || value === null) return String(value);
  if (Array.isArray(value)) return `[${value.map(dataText).join()}]`;
  const members = Object.entries(value)
    .filter(([, member]) => member !== undefined)
    .map(([name, member]) => `${JSON.stringify(name)}:${dataText(member)}`);
  return `{${members.toSorted().join()}}`;
}
