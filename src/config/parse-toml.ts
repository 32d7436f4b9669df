import { parse, stringify, TomlDate, TomlError } from "smol-toml";

import { locateKeys, placeProblem } from "../contract/text/locate-keys.ts";
import { decodeText } from "../core/decode-text.ts";
import { limits } from "../core/limits.ts";
import type { TypeProblem } from "../core/task-type/task-type.ts";

type Table = Readonly<Record<string, unknown>>;

export type TomlReading =
  | { readonly kind: "document"; readonly document: Table; readonly text: string }
  | { readonly kind: "problem"; readonly problem: TypeProblem };

/**
 * Parses a configuration file or a task type into JSON values. Line endings are normalized, so that
 * a file edited on Windows yields the same strings.
 */
export function parseToml(bytes: Uint8Array): TomlReading {
  const { text: raw, problem } = decodeText(bytes);
  if (problem !== undefined) return failed({ message: `it ${problem}` });
  const text = raw.replaceAll(raw.includes("\n") ? "\r\n" : "\r", "\n");
  try {
    const table = parse(text, { unsafeKeyBehaviour: "throw", maxDepth: limits.tomlDepthMax });
    // The parser's limit covers brackets, but not dotted keys.
    const key = Object.keys(table).find((name) => isDeeper(table[name], limits.tomlDepthMax));
    if (key === undefined) return { kind: "document", document: jsonTable(table), text };
    const message = `a key is nested deeper than the limit of ${limits.tomlDepthMax} levels: remove it.`;
    return failed(placeProblem({ message, key }, locateKeys(text)));
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    const { line, column } = error;
    return failed({ message: syntaxMessage(error, text), line, column });
  }
}

export function formatToml(document: Readonly<Record<string, unknown>>): string {
  return `${stringify(document)}\n`;
}

function failed(problem: TypeProblem): TomlReading {
  return { kind: "problem", problem };
}

function isDeeper(value: unknown, levels: number): boolean {
  if (typeof value !== "object" || value === null) return false;
  return levels === 0 || Object.values(value).some((child) => isDeeper(child, levels - 1));
}

function syntaxMessage({ message, line }: TomlError, text: string): string {
  // The lines after the first are an excerpt of the file.
  const [first = ""] = message.split("\n");
  const why = first.replace(/^Invalid TOML document: /, "");
  return `it is not valid TOML: ${why}${hintFor(why, text.split("\n")[line - 1] ?? "")}.`;
}

/** Names common causes that are invisible in an editor, or that the parser's message hides. */
function hintFor(why: string, line: string): string {
  if (why.includes("nested")) return ` (the limit is ${limits.tomlDepthMax} levels)`;
  if (why.includes("escape")) return "; put a string with backslashes in 'single quotes'";
  if (/[“”‘’]/.test(line)) return "; replace the typographic quotes with straight ones";
  const invisible = /[^\S \t]|\p{Cf}/u.exec(line)?.[0].codePointAt(0);
  if (invisible !== undefined) {
    const code = invisible.toString(16).toUpperCase().padStart(4, "0");
    return `; remove the invisible character U+${code}`;
  }
  if (/^[\w.-]+ *= *(?:True|False|TRUE|FALSE) *$/.test(line))
    return "; write true or false in lower case";
  // The error is on an earlier line if this one has a valid number or boolean.
  if (/= *(?:[+-]?\d+(?:\.\d+)?|true|false) *$/.test(line)) return "";
  return /^[\w.-]+ *= *[^\s"'[{][^"']*$/.test(line) ? "; put a string value in quotes" : "";
}

function jsonTable(table: object): Table {
  return Object.fromEntries(Object.entries(table).map(([key, value]) => [key, jsonValue(value)]));
}

/** Converts TOML values that JSON lacks (dates, nan, inf) to strings. */
function jsonValue(value: unknown): unknown {
  if (value instanceof TomlDate) return value.toISOString();
  if (typeof value === "number" && !Number.isFinite(value)) return String(value);
  if (Array.isArray(value)) return value.map(jsonValue);
  return typeof value === "object" && value !== null ? jsonTable(value) : value;
}
