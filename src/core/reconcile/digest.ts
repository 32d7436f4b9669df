import { extensionFields } from "../task/extension-fields.ts";
import type { TaskRecord } from "../task/record.ts";
import { murmur3 } from "./murmur.ts";

/** 64 bits that stand for what is known of a task, as two signed 32-bit integers. */
export interface Digest {
  readonly high: number;
  readonly low: number;
}

/**
 * The digest of a record: two nodes whose records of a task say the same have the same one, and
 * others practically never do.
 *
 * It costs about a microsecond, because facts are written once: a decided value is known by its
 * place and whether it is final, a chain by its length, an attempt's start or end by its number and
 * time. What later
 * versions add is digested whole. All versions must compute the same digest, or they would exchange
 * equal records for ever.
 */
export function recordDigest(record: TaskRecord): Digest {
  const { id, chain, decided, started, ended, late, removed, forced } = record;
  const isClosed = decided.value.phase === "CLOSED";
  const flags = (removed ? 1 : 0) + (forced ? 2 : 0) + (isClosed ? 4 : 0);
  const words = [chain.length, decided.epoch, decided.value.seq, flags];
  addText(words, id);
  for (const facts of [started, ended, late]) addAttempts(words, facts);
  const later = extensionFields(record);
  if (Object.keys(later).length > 0) addText(words, dataText(later));
  return { high: murmur3(words, 0), low: murmur3(words, 1) };
}

/** Sixteen hexadecimal digits, as nodes tell each other. */
export function digestText({ high, low }: Digest): string {
  return wordText(high) + wordText(low);
}

function wordText(word: number): string {
  return (word >>> 0).toString(16).padStart(8, "0");
}

/** Length first, then two code units a word. */
function addText(words: number[], text: string): void {
  words.push(text.length);
  for (let index = 0; index < text.length; index += 2) {
    words.push((text.charCodeAt(index) << 16) | text.charCodeAt(index + 1));
  }
}

type Facts = Readonly<Record<number, { readonly at: number }>>;

/** Numbers come in ascending order, as JavaScript keeps such members. */
function addAttempts(words: number[], facts: Facts): void {
  const attempts = Object.keys(facts);
  words.push(attempts.length);
  for (const attempt of attempts) {
    // An array of nothing but 32-bit integers is several times as fast.
    words.push(Number(attempt), (facts[Number(attempt)]?.at ?? 0) | 0);
  }
}

/**
 * One text for plain data that says the same, whatever the order of its members. Unlike
 * `canonicalBytes` it takes any number: a newer version's fields must never make this one throw.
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
