import { statSync } from "node:fs";

import type { ConfigFile } from "../contract/config/config-file.ts";
import { BlanketError } from "../core/errors.ts";
import { isTable } from "../core/input/is-table.ts";
import { limits } from "../core/limits.ts";
import type { ConfigText } from "./read-config-file.ts";
import { readText } from "./read-text.ts";

type Table = Readonly<Record<string, unknown>>;

/** Top-level keys in any version of the original Blanket's configuration, which ignores case. */
const originalKeys = new Set(
  "port database loglevel tasks workers timemultiplier mcp scheduler reaper storage restart auth".split(
    " ",
  ),
);

/**
 * Reads the original Blanket's `blanket.json`. For any other file it returns the reason, as a
 * phrase that follows "it", and does not throw, because users upload files with that name with
 * their tasks. As in the original, paths are relative to the working directory.
 */
export function readOriginalConfig(path: string, here: string): ConfigText | string {
  const document = parseTable(path);
  if (typeof document === "string") return document;
  const keys = Object.keys(document);
  if (keys.length === 0) return "has no settings";
  const unknown = keys.find((key) => !originalKeys.has(key.toLowerCase()));
  if (unknown !== undefined) {
    return `has the key ${JSON.stringify(unknown.slice(0, 80))}, which is not a setting of the original Blanket`;
  }
  const http = portOf(valueAt(document, "port"));
  const types = typesOf(valueAt(document, "tasks"));
  const values: ConfigFile = {
    ...(http === undefined ? {} : { http }),
    ...(types === undefined ? {} : { types }),
  };
  const notes = leavesOf(document).flatMap((key) => {
    const isPort = /^port$/i.test(key);
    if (!isPort && !/^tasks\.typesPaths?$/i.test(key)) {
      return [`${path}: ignoring ${key}, a setting of the original Blanket that is not supported`];
    }
    const isUsed = (isPort ? http : types) !== undefined;
    return isUsed ? [] : [`${path}: ignoring ${key}, because its value is not valid`];
  });
  return { path, directory: here, values, text: "", notes };
}

function parseTable(path: string): Table | string {
  const { originalConfigBytesMax } = limits;
  try {
    if (statSync(path).size > originalConfigBytesMax) {
      return `is larger than the limit of ${originalConfigBytesMax / 1_024} KiB`;
    }
    const value: unknown = JSON.parse(strictJson(readText(path, (why) => why)));
    return isTable(value) ? value : "is not a JSON object";
  } catch (error) {
    if (error instanceof BlanketError) return error.message;
    if (!(error instanceof SyntaxError)) return "cannot be read";
    // The rest of the parser's message may quote the file, which can contain secrets.
    return `is not valid JSON${/ \(line \d+ column \d+\)$/.exec(error.message)?.[0] ?? ""}`;
  }
}

/** Blanks out comments and trailing commas. Strings and the positions of errors stay the same. */
function strictJson(text: string): string {
  return text
    .replaceAll(/"(?:[^"\\]|\\.)*"?|(?:\/\/|#).*|\/\*[^]*?\*\//g, blank)
    .replaceAll(/"(?:[^"\\]|\\.)*"?|,(?=\s*[}\]])/g, blank);
}

function blank(part: string): string {
  return part.startsWith('"') ? part : part.replaceAll(/./g, " ");
}

function valueAt(table: unknown, name: string): unknown {
  const entries = isTable(table) ? Object.entries(table) : [];
  return entries.findLast(([key]) => key.toLowerCase() === name)?.[1];
}

/** A bare port means loopback. The original listened on all interfaces, which is opt-in here. */
function portOf(port: unknown): string | undefined {
  const number = typeof port === "string" && port.trim() !== "" ? Number(port) : port;
  const isPort = Number.isInteger(number) && Number(number) >= 0 && Number(number) <= 65_535;
  return isPort ? String(number) : undefined;
}

/** Older versions had a single `typesPath`. */
function typesOf(tasks: unknown): string[] | undefined {
  const paths: unknown[] = [valueAt(tasks, "typespaths") ?? valueAt(tasks, "typespath")].flat();
  const isNamed = paths.every((path) => typeof path === "string" && path !== "");
  return isNamed && paths.length > 0 ? paths.map(String) : undefined;
}

/** The dotted path of each value, such as `tasks.resultsPath`. The original nests three levels. */
function leavesOf(table: Table, levels = 3): readonly string[] {
  return Object.entries(table).flatMap(([key, value]) => {
    const below = isTable(value) && levels > 1 ? leavesOf(value, levels - 1) : [];
    return below.length === 0 ? [key] : below.map((rest) => `${key}.${rest}`);
  });
}
