import { limits } from "../../core/limits.ts";
import type { TypeProblem } from "../../core/task-type/task-type.ts";

/** The position of a key, and of the first character of its string value. Counts from 1. */
interface KeyPlace {
  readonly line: number;
  readonly column: number;
  readonly value?: { readonly line: number; readonly column: number; readonly literal: boolean };
}

/** The positions of a file's keys by their path, such as `environment.default[0].name`. */
export type KeyPlaces = ReadonlyMap<string, KeyPlace>;

interface Token {
  readonly text: string;
  readonly line: number;
  readonly column: number;
}

/** A comment, one of the four kinds of string, a bare word, or any other single character. */
const tokenPattern =
  /#[^\n]*|"""(?:[^\\]|\\[^]?)*?(?:"{3,5}|$)|'''[^]*?(?:'{3,5}|$)|"(?:[^"\\\n]|\\.)*"?|'[^'\n]*'?|[\w-]+|[^ \t]/g;

/**
 * Finds the tables and keys of a TOML file in one pass, because the parser keeps no positions. A
 * key inside an inline table or an array is found at the key that holds it.
 */
export function locateKeys(text: string): KeyPlaces {
  const places = new Map<string, KeyPlace>();
  const counts = new Map<string, number>();
  let table: readonly string[] = [];
  for (const tokens of statements(text)) {
    const [first, second] = tokens;
    if (first === undefined) continue;
    const isHeader = first.text === "[";
    const equals = isHeader ? tokens.length : tokens.findIndex((token) => token.text === "=");
    const keys = tokens.slice(0, equals).flatMap(keyOf);
    const path = [...(isHeader ? [] : table), ...keys].slice(0, limits.tomlDepthMax);
    if (isHeader && second?.text === "[") {
      const count = counts.get(path.join(".")) ?? 0;
      counts.set(path.join("."), count + 1);
      record(places, path, first);
      path.push(`${path.pop()}[${count}]`);
    }
    if (isHeader) table = path;
    record(places, path, first, valuePlace(tokens[equals + 1]));
  }
  return places;
}

/** The tokens of each header or assignment. An assignment continues while a bracket is open. */
function* statements(text: string): Generator<readonly Token[]> {
  let tokens: Token[] = [];
  let [line, lineStart, depth] = [1, 0, 0];
  for (const { 0: token, index } of text.matchAll(tokenPattern)) {
    if (token === "\n" && depth <= 0) {
      yield tokens;
      [tokens, depth] = [[], 0];
    } else if (!token.startsWith("#")) {
      tokens.push({ text: token, line, column: index - lineStart + 1 });
    }
    if (token === "[" || token === "{") depth += 1;
    if (token === "]" || token === "}") depth -= 1;
    if (!token.includes("\n")) continue;
    line += token.split("\n").length - 1;
    lineStart = index + token.lastIndexOf("\n") + 1;
  }
  yield tokens;
}

/** Cuts a long key, which would otherwise be copied into the path of every key below it. */
function keyOf({ text }: Token): readonly string[] {
  if (!/^["'\w-]/.test(text)) return [];
  return [(/^["']/.test(text) ? text.slice(1, -1) : text).slice(0, limits.valueCharactersMax)];
}

/** `a.b = 1` also defines `a`, unless an earlier line did. */
function record(
  places: Map<string, KeyPlace>,
  path: readonly string[],
  { line, column }: Token,
  value?: KeyPlace["value"],
): void {
  for (let length = path.length; length > 0; length -= 1) {
    const key = path.slice(0, length).join(".");
    if (places.has(key)) return;
    places.set(key, { line, column, ...(value && length === path.length && { value }) });
  }
}

function valuePlace(token: Token | undefined): KeyPlace["value"] {
  const quotes = /^(?:'''|"""|'|")/.exec(token?.text ?? "")?.[0];
  if (token === undefined || quotes === undefined) return undefined;
  const literal = quotes.startsWith("'");
  return quotes.length === 3 && token.text[3] === "\n"
    ? { line: token.line + 1, column: 1, literal }
    : { line: token.line, column: token.column + quotes.length, literal };
}

/**
 * Adds the position of the problem's key, or of the nearest enclosing table. A position inside a
 * string becomes a position in the file. It has a column only if no escape can shift it.
 */
export function placeProblem(problem: TypeProblem, places: KeyPlaces): TypeProblem {
  const { message, key } = problem;
  if (key === undefined) return { message };
  const place = nearestPlace(key, places);
  if (place === undefined) return { message, key };
  if (problem.line === undefined) return { message, key, line: place.line, column: place.column };
  const { value } = place;
  if (value === undefined) return { message, key, line: place.line };
  const line = value.line + problem.line - 1;
  if (!value.literal || problem.column === undefined) return { message, key, line };
  const column = problem.line === 1 ? value.column + problem.column - 1 : problem.column;
  return { message, key, line, column };
}

function nearestPlace(key: string, places: KeyPlaces): KeyPlace | undefined {
  let path = key.slice(0, limits.tomlDepthMax * limits.valueCharactersMax);
  while (path !== "" && !places.has(path)) {
    path = path.slice(0, Math.max(0, path.lastIndexOf("."), path.lastIndexOf("[")));
  }
  return places.get(path);
}
