import { createHash } from "node:crypto";

import { parse, TomlDate, TomlError } from "smol-toml";

import { parseTaskType } from "../../contract/task-type/file.ts";
import type { TypeProblem } from "../../core/task-type/task-type.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import { locateKeys, placeProblem } from "./locate-keys.ts";

export type LoadedType = Omit<TypeEntry, "configFile" | "loadedAt">;

export function unreadableType(name: string, message: string): LoadedType {
  return { name, digest: "", document: null, problems: [{ message }] };
}

/** Parses a type file. Errors are returned as problems with line numbers, not thrown. */
export function loadType(name: string, bytes: Uint8Array): LoadedType {
  const digest = createHash("sha256").update(bytes).digest("hex");
  const text = decode(bytes);
  if (typeof text !== "string") return { name, digest, document: null, problems: [text] };
  const parsed = parseText(text);
  if (parsed.kind === "problem") {
    return { name, digest, document: null, problems: [parsed.problem] };
  }
  const { document } = parsed;
  const reading = parseTaskType(name, document);
  if (reading.kind === "type") return { name, digest, document, type: reading.type, problems: [] };
  const places = locateKeys(text);
  const problems = reading.problems.map((problem) => placeProblem(problem, places));
  return { name, digest, document, problems };
}

/** Normalizes line endings, so that a file edited on Windows yields the same command. */
function decode(bytes: Uint8Array): string | TypeProblem {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes).replaceAll("\r\n", "\n");
  } catch {
    const line = bytes.subarray(0, firstBadByte(bytes)).filter((byte) => byte === 0x0a).length + 1;
    return { message: "it is not valid UTF-8: save the file as UTF-8.", line };
  }
}

/** Finds the first invalid UTF-8 byte by binary search over prefixes. */
function firstBadByte(bytes: Uint8Array): number {
  let good = 0;
  let bad = bytes.length;
  while (bad - good > 1) {
    const middle = (good + bad) >>> 1;
    if (isUtf8Prefix(bytes.subarray(0, middle))) good = middle;
    else bad = middle;
  }
  return good;
}

function isUtf8Prefix(bytes: Uint8Array): boolean {
  try {
    new TextDecoder("utf-8", { fatal: true }).decode(bytes, { stream: true });
    return true;
  } catch {
    return false;
  }
}

type Parsed =
  | { readonly kind: "document"; readonly document: Readonly<Record<string, unknown>> }
  | { readonly kind: "problem"; readonly problem: TypeProblem };

function parseText(text: string): Parsed {
  try {
    const table = parse(text, { unsafeKeyBehaviour: "throw", maxDepth: 32 });
    return { kind: "document", document: jsonTable(table) };
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    const { line, column } = error;
    return { kind: "problem", problem: { message: syntaxMessage(error.message), line, column } };
  }
}

/** Keeps only the first line of the parser's message. The rest is an excerpt of the file. */
function syntaxMessage(message: string): string {
  const [first = ""] = message.split("\n");
  return `it is not valid TOML: ${first.replace(/^Invalid TOML document: /, "")}.`;
}

function jsonTable(table: object): Readonly<Record<string, unknown>> {
  return Object.fromEntries(Object.entries(table).map(([key, value]) => [key, jsonValue(value)]));
}

/** Converts TOML values that JSON lacks (dates, nan, inf) to strings. */
function jsonValue(value: unknown): unknown {
  if (value instanceof TomlDate) return value.toISOString();
  if (typeof value === "number" && !Number.isFinite(value)) return String(value);
  if (Array.isArray(value)) return value.map(jsonValue);
  return typeof value === "object" && value !== null ? jsonTable(value) : value;
}
