import { joinChunks, joined } from "../bytes.ts";
import { isSecretName } from "../task-type/mask.ts";

/** Replaces secret values in a stream of bytes. The result does not depend on the chunking. */
export interface Masker {
  /**
   * Returns the bytes that are safe to write. It holds back only a tail that could begin a value.
   * The caller may reuse `chunk` afterwards.
   */
  push(chunk: Uint8Array): Uint8Array;
  /** Like `push`, but the result may be a part of `chunk`. */
  pushWithoutCopy(chunk: Uint8Array): Uint8Array;
  /**
   * Returns the bytes that are held back, if they are too few to give a value away. If one does
   * follow, its rest is masked.
   */
  releaseShortTail(): Uint8Array;
  /** Returns the bytes that were held back. Call it once, at the end of the stream. */
  end(): Uint8Array;
}

const encode = (text: string): Uint8Array => new TextEncoder().encode(text);
const mask = encode("***");

const shortTailBytesMax = 8;

/** Offsets in the stream; `to` is exclusive. */
interface Span {
  readonly from: number;
  to: number;
}

/**
 * Each occurrence of a value becomes `***`. Overlapping occurrences become one `***` together, so
 * that no part of either remains. Empty values are ignored.
 */
export function createMasker(values: readonly string[]): Masker {
  const encoded = [...new Set(values)].filter((value) => value !== "").map(encode);
  const groups = [
    encoded.filter(({ length }) => length >= sampledBytesMin),
    encoded.filter(({ length }) => length < sampledBytesMin),
  ].flatMap((group) =>
    group.length === 0 ? [] : { filter: createFilter(group), searches: group.map(createSearch) },
  );
  /** The bytes that have been neither returned nor masked. They end at the offset `length`. */
  let held: Uint8Array = new Uint8Array(0);
  let length = 0;
  /** Occurrences that a longer value, which starts earlier, may still cover. */
  let waiting: Span[] = [];
  /** The end of the last occurrence that was replaced. */
  let maskedTo = 0;
  /** How many bytes at the end of the stream could begin an occurrence. */
  let partial = 0;
  const shortTailBytes = Math.min(shortTailBytesMax, shortestOf(encoded) / 4);

  /** No future occurrence starts before `safe`. */
  function release(bytes: Uint8Array, safe: number): Uint8Array {
    const base = length - bytes.length;
    const parts: Uint8Array[] = [];
    let done = base;
    for (const { from, to } of waiting.toSorted((left, right) => left.from - right.from)) {
      if (from > safe) break;
      if (from >= maskedTo) parts.push(bytes.subarray(done - base, Math.max(from - base, 0)), mask);
      maskedTo = Math.max(maskedTo, to);
      done = Math.max(done, to);
    }
    waiting = waiting.filter(({ from }) => from > safe);
    const rest = Math.max(done, safe) - base;
    const last = bytes.subarray(done - base, rest);
    held = joinChunks([bytes.subarray(rest)]);
    return parts.length === 0 ? last : joinChunks([...parts, last]);
  }

  function pushWithoutCopy(chunk: Uint8Array): Uint8Array {
    partial = 0;
    for (const { filter, searches } of groups) {
      const starts = filter(chunk);
      for (const search of searches)
        partial = Math.max(partial, search(chunk, starts, length, waiting));
    }
    length += chunk.length;
    return release(joined(held, chunk), length - partial);
  }

  return {
    pushWithoutCopy,
    push(chunk) {
      const bytes = pushWithoutCopy(chunk);
      return bytes.buffer === chunk.buffer ? joinChunks([bytes]) : bytes;
    },
    releaseShortTail: () => (partial <= shortTailBytes ? release(held, length) : new Uint8Array(0)),
    end: () => release(held, length),
  };
}

/** A shorter line, such as a brace or a keyword, would mask ordinary output. */
const lineCharactersMin = 8;

/**
 * The strings to mask for a secret. Beside the value, they are what ordinary use prints: its lines
 * (`head`), its words joined by spaces (`echo $X`), its quoted forms (`set -x`, JSON), its form
 * after a shell has removed its quotes, its forms in a URL and in base64, and the keys in it if it
 * is a JSON object.
 */
export function formsToMask(value: string): readonly string[] {
  const lines = value.split("\n").map((line) => line.trim());
  const long = lines.filter((line) => line.length >= lineCharactersMin);
  const words = value.trim().replaceAll(/[ \t\n]+/g, " ");
  const forms = [value, words, ...long].flatMap((form) => [
    form,
    form.replaceAll("'", String.raw`'\''`),
    JSON.stringify(form).slice(1, -1),
  ]);
  const unquoted = [value, words, ...long]
    .map((form) => form.replaceAll('"', ""))
    .filter((form) => form.trim().length >= lineCharactersMin);
  const encoded = [...urlForms(value.trim()), ...base64Forms(value.trim())];
  const keys = keysInJson(value).flatMap(formsToMask);
  return [...new Set([...forms, ...unquoted, ...encoded, ...keys])];
}

/** Encoders differ in the characters that they keep, in case, and in how they write a space. */
function urlForms(value: string): readonly string[] {
  const ofJavaScript = encodeURIComponent(value.toWellFormed());
  const strict = ofJavaScript.replaceAll(
    /[!'()*]/g,
    (character) => `%${character.codePointAt(0)?.toString(16).toUpperCase()}`,
  );
  const ofPython = strict.replaceAll("%2F", "/");
  const inQuery = strict.replaceAll("%20", "+");
  const ofJava = inQuery.replaceAll("%2A", "*").replaceAll("~", "%7E");
  const ofCurl = inQuery.replaceAll(/%../g, (escape) => escape.toLowerCase());
  return [ofJavaScript, strict, ofPython, inQuery, ofJava, ofCurl];
}

/** A shorter form would occur in other base64 by chance. */
const base64CharactersMin = 6;
/** The lines of the `base64` command. */
const base64Line = /.{1,76}/g;

/**
 * Base64 encodes groups of three bytes, so a value has three forms, depending on the length of the
 * text before it, such as `user:`. Each lacks the characters that depend on the adjacent bytes.
 */
function base64Forms(value: string): readonly string[] {
  const bytes = Array.from(encode(value), (byte) => String.fromCodePoint(byte)).join("");
  const forms = [0, 1, 2].map((before) => {
    const from = Math.ceil((before * 4) / 3);
    const to = Math.floor(((before + bytes.length) * 4) / 3);
    return btoa("\0".repeat(before) + bytes).slice(from, to);
  });
  const lines = forms[0]?.match(base64Line) ?? [];
  return [...forms, ...lines].filter(({ length }) => length >= base64CharactersMin);
}

/** The long strings with secret-looking names, such as `private_key`, at any depth. */
function keysInJson(text: string): readonly string[] {
  if (!text.trimStart().startsWith("{")) return [];
  const keys: string[] = [];
  try {
    JSON.parse(text, (name, value: unknown) => {
      const isLong = typeof value === "string" && value.length >= lineCharactersMin;
      if (isLong && isSecretName(name)) keys.push(value);
      return value;
    });
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  return keys;
}

/** Masks a complete string. */
export function maskText(text: string, values: readonly string[]): string {
  if (!values.some((value) => value !== "" && text.includes(value))) return text;
  const masker = createMasker(values);
  const bytes = joinChunks([masker.push(encode(text)), masker.end()]);
  return new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
}

/** A shorter end of a value gives nothing away, and often begins ordinary output. */
const restBytesMin = 4;

/** For the first chunk of a stream whose start is lost: masks what could be the end of a value. */
export function withoutRestOfValue(chunk: Uint8Array, values: readonly string[]): Uint8Array {
  let restBytes = 0;
  for (const value of values.map(encode)) {
    for (let from = 0; value.length - from >= Math.max(restBytesMin, restBytes); from += 1) {
      const rest = value.subarray(from);
      if (rest.every((byte, at) => byte === chunk[at])) restBytes = rest.length;
    }
  }
  return restBytes === 0 ? chunk : joinChunks([mask, chunk.subarray(restBytes)]);
}

/** Returns the parts of a chunk in which an occurrence may start, in order. */
type Filter = (chunk: Uint8Array) => readonly Span[];

const sampleBytes = 4;
/** Shorter values would need a sample at nearly every byte. */
const sampledBytesMin = 8;
const strideMax = 32;
const hashBits = 14;

/**
 * Reads four bytes in every `stride`, so its time does not depend on the number of values. The
 * stride is so short that one sample lies wholly inside the start of any occurrence.
 */
function createFilter(values: readonly Uint8Array[]): Filter {
  const shortest = shortestOf(values);
  if (shortest < sampledBytesMin) return ({ length }) => [{ from: 0, to: length }];
  const stride = Math.min(shortest - sampleBytes + 1, strideMax);
  const samples = new Set(
    values
      .map(viewOf)
      .flatMap((view) => Array.from({ length: stride }, (_, at) => view.getInt32(at, true))),
  );
  const hashes = new Uint8Array(2 ** hashBits);
  for (const sample of samples) hashes[hashOf(sample)] = 1;

  /** The next sample from `from` on that a value has, or that the chunk's end cuts off. */
  function nextHit(view: DataView, from: number): number {
    const last = view.byteLength - sampleBytes;
    let at = from;
    for (; at <= last; at += stride) {
      const sample = view.getInt32(at, true);
      if (hashes[hashOf(sample)] === 1 && samples.has(sample)) break;
    }
    return at;
  }

  return (chunk) => {
    const view = viewOf(chunk);
    const starts: Span[] = [];
    for (let at = nextHit(view, 0); at - stride + 1 < chunk.length; at = nextHit(view, at + stride))
      starts.push({ from: at - stride + 1, to: at + 1 });
    return starts;
  };
}

function shortestOf(values: readonly Uint8Array[]): number {
  return values.reduce((least, { length }) => Math.min(least, length), Infinity);
}

function viewOf({ buffer, byteOffset, byteLength }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, byteLength);
}

/** Fibonacci hashing. */
function hashOf(sample: number): number {
  return Math.imul(sample, 0x9e_37_79_b1) >>> (32 - hashBits);
}

/**
 * Adds the occurrences that end in `chunk`, which starts at `offset`, to `found`. Returns how many
 * bytes at the end of the stream could begin another one.
 */
type Search = (chunk: Uint8Array, starts: readonly Span[], offset: number, found: Span[]) => number;

/** Knuth-Morris-Pratt, which takes linear time for any value and any output. */
function createSearch(value: Uint8Array): Search {
  /** For each prefix length, the length of the longest shorter prefix that is also its suffix. */
  const fallback = new Uint32Array(value.length + 1);

  function extend(before: number, byte: number | undefined): number {
    let count = before;
    while (count > 0 && value[count] !== byte) count = fallback[count] ?? 0;
    return value[count] === byte ? count + 1 : 0;
  }

  for (let at = 1; at < value.length; at += 1) {
    fallback[at + 1] = extend(fallback[at] ?? 0, value[at]);
  }
  let matched = 0;
  return (chunk, starts, offset, found) => {
    const nextStart = startFinder(chunk, starts, value[0] ?? 0);
    let last: Span | undefined;
    for (let at = 0; at < chunk.length; at += 1) {
      if (matched === 0) at = nextStart(at);
      if (at < 0) break;
      matched = extend(matched, chunk[at]);
      if (matched < value.length) continue;
      matched = fallback[matched] ?? 0;
      const to = offset + at + 1;
      const from = to - value.length;
      if (last !== undefined && from < last.to) last.to = to;
      else found.push((last = { from, to }));
    }
    return matched;
  };
}

/** The result finds the next `byte` inside `starts`, or -1. Its argument must never decrease. */
function startFinder(chunk: Uint8Array, starts: readonly Span[], byte: number) {
  let index = 0;
  return (from: number): number => {
    for (let span = starts[index]; span !== undefined; span = starts[(index += 1)]) {
      if (span.to >= chunk.length) return chunk.indexOf(byte, Math.max(from, span.from));
      for (let at = Math.max(from, span.from); at < span.to; at += 1)
        if (chunk[at] === byte) return at;
    }
    return -1;
  };
}
