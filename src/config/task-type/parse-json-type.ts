import { decodeText } from "../../core/decode-text.ts";
import {
  checkDepth,
  checkKey,
  checkNumber,
  childPath,
  nullItem,
  readDocument,
  Refusal,
  type DocumentReading,
  type Place,
} from "./document.ts";

interface Token extends Required<Place> {
  /** Empty at the end of the file. */
  readonly text: string;
}

interface Cursor {
  readonly next: () => Token;
  readonly places: Map<string, Required<Place>>;
}

/** A string, a bare word or number, a line break, or any other character except a blank. */
const tokenPattern = /"(?:[^"\\\r\n]|\\.)*"?|[\w.+-]+|\r\n?|[^ \t]/gu;
const numberPattern = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;
const literals = new Map([
  ["true", true],
  ["false", false],
  ["null", null],
]);

/** `JSON.parse` keeps no positions, and silently takes the last of two equal keys. */
export function parseJsonType(bytes: Uint8Array): DocumentReading {
  const { text, problem } = decodeText(bytes);
  if (problem !== undefined) return { kind: "problem", problem: { message: `it ${problem}` } };
  const tokens = tokensOf(text);
  const cursor: Cursor = { next: () => tokens.next().value, places: new Map() };
  return readDocument(cursor.places, () => {
    const first = cursor.next();
    if (first.text !== "{") throw unexpected(first, 'an object such as {"command": "echo hello"}');
    const document = readObject(cursor, "", 1);
    const rest = cursor.next();
    if (rest.text === "") return document;
    throw new Refusal("there is more text after the object: put one type in each file.", rest);
  });
}

/** Whether the outer object has `command`, or an object in `steps`. It tolerates invalid JSON. */
export function isJsonType(bytes: Uint8Array): boolean {
  // Latin-1 never fails, so a type in the wrong encoding is still recognized and then reported.
  const { text, problem } = decodeText(bytes);
  const whole =
    problem === undefined ? text : Buffer.from(bytes).toString("latin1").replaceAll("\0", "");
  if (!/command|steps/.test(whole)) return false;
  let [depth, recent] = [0, ""];
  for (const { text: token } of tokensOf(whole)) {
    if (token === "") return false;
    recent = (recent + token.replaceAll(/["'“”]/g, "")).slice(-9);
    if (depth === 1 && /(?:^|\W)(?:command:|steps:\{)$/.test(recent)) return true;
    if (token === "{" || token === "[") depth += 1;
    if (token === "}" || token === "]") depth -= 1;
  }
  return false;
}

function* tokensOf(text: string): Generator<Token, never> {
  let [line, lineStart] = [1, 0];
  for (const { 0: token, index } of text.matchAll(tokenPattern)) {
    if (/^[\r\n]/.test(token)) [line, lineStart] = [line + 1, index + token.length];
    else yield { text: token, line, column: index - lineStart + 1 };
  }
  for (;;) yield { text: "", line, column: text.length - lineStart + 1 };
}

function readValue(cursor: Cursor, token: Token, path: string, depth: number): unknown {
  const { text } = token;
  if (text === "{" || text === "[") {
    checkDepth(depth, token);
    return (text === "{" ? readObject : readArray)(cursor, path, depth + 1);
  }
  if (text.startsWith('"')) return stringOf(token);
  if (numberPattern.test(text)) return checkNumber(Number(text), path, token);
  if (literals.has(text)) return literals.get(text);
  throw unexpected(token, "a value");
}

function readObject(cursor: Cursor, path: string, depth: number): Record<string, unknown> {
  const entries = new Map<string, unknown>();
  readItems(cursor, "}", (token) => {
    if (!token.text.startsWith('"')) throw unexpected(token, "a key in double quotes");
    const key = stringOf(token);
    const child = childPath(path, key);
    checkKey(entries, key, child, token);
    const colon = cursor.next();
    if (colon.text !== ":") throw unexpected(colon, '":"');
    cursor.places.set(child, token);
    entries.set(key, readValue(cursor, cursor.next(), child, depth));
  });
  return Object.fromEntries([...entries].filter(([, value]) => value !== null));
}

function readArray(cursor: Cursor, path: string, depth: number): unknown[] {
  const items: unknown[] = [];
  readItems(cursor, "]", (token) => {
    const child = `${path}[${items.length}]`;
    cursor.places.set(child, token);
    items.push(readValue(cursor, token, child, depth) ?? nullItem(child, token));
  });
  return items;
}

function readItems({ next }: Cursor, close: string, readItem: (first: Token) => void): void {
  let token = next();
  if (token.text === close) return;
  for (;;) {
    readItem(token);
    const after = next();
    if (after.text === close) return;
    if (after.text !== ",") throw unexpected(after, `"," or "${close}"`);
    token = next();
    if (token.text === close) throw invalid(`remove the comma before "${close}"`, after);
  }
}

function stringOf(token: Token): string {
  let value: string;
  try {
    value = JSON.parse(token.text) as string;
  } catch {
    const advice = String.raw`write a line break as \n, a tab as \t and a backslash as \\`;
    throw invalid(`this string is not closed or has a bad character; ${advice}`, token);
  }
  if (value.isWellFormed()) return value;
  throw invalid("this string has half of a surrogate pair; remove it", token);
}

function unexpected(token: Token, expected: string): Refusal {
  const { text } = token;
  const code = text.codePointAt(0)?.toString(16).toUpperCase().padStart(4, "0");
  const shown = /^[\s\p{C}]/u.test(text) ? `the invisible character U+${code}` : text.slice(0, 40);
  const hint = text === "/" || text === "#" ? "; JSON has no comments" : "";
  return invalid(`expected ${expected}, but found ${shown || "the end of the file"}${hint}`, token);
}

function invalid(why: string, token: Token): Refusal {
  return new Refusal(`it is not valid JSON: ${why}.`, token);
}
