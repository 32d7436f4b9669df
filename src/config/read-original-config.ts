import { readFileSync, statSync } from "node:fs";

import type { ConfigFile } from "../contract/config/config-file.ts";
import { limits } from "../core/limits.ts";
import type { ConfigText } from "./read-config-file.ts";

type Table = Readonly<Record<string, unknown>>;

/** Top-level keys in any version of the original Blanket's configuration. */
const originalKeys = new Set(
  "port database logLevel tasks workers timeMultiplier mcp scheduler reaper storage restart auth".split(
    " ",
  ),
);

/**
 * Reads the original Blanket's `blanket.json`. Returns undefined, without an error, for any other
 * file with that name, because users upload such files with tasks. As in the original, paths are
 * relative to the working directory.
 */
export function readOriginalConfig(path: string, here: string): ConfigText | undefined {
  const document = parseTable(path);
  const keys = Object.keys(document);
  if (keys.length === 0 || keys.some((key) => !originalKeys.has(key))) return undefined;
  const http = portOf(document["port"]);
  const types = typesOf(document["tasks"]);
  const known: readonly string[] = [
    ...(http === undefined ? [] : ["port"]),
    ...(types === undefined ? [] : ["tasks.typesPaths", "tasks.typesPath"]),
  ];
  const values: ConfigFile = {
    ...(http === undefined ? {} : { http }),
    ...(types === undefined ? {} : { types }),
  };
  const notes = leavesOf(document)
    .filter((key) => !known.includes(key))
    .map(
      (key) => `${path}: ignoring ${key}, a setting of the original Blanket that is not supported`,
    );
  return { path, directory: here, values, notes };
}

/** Returns an empty table if the file is unreadable, too large or not a JSON object. */
function parseTable(path: string): Table {
  try {
    if (statSync(path).size > limits.originalConfigBytesMax) return {};
    return tableOf(JSON.parse(readFileSync(path, "utf8")));
  } catch {
    return {};
  }
}

function tableOf(value: unknown): Table {
  const isTable = typeof value === "object" && value !== null && !Array.isArray(value);
  return isTable ? (value as Table) : {};
}

/** A bare port means loopback. The original listened on all interfaces, which is opt-in here. */
function portOf(port: unknown): string | undefined {
  const number = typeof port === "string" && port !== "" ? Number(port) : port;
  const isPort = Number.isInteger(number) && Number(number) >= 0 && Number(number) <= 65_535;
  return isPort ? String(number) : undefined;
}

/** Older versions had a single `typesPath`. */
function typesOf(tasks: unknown): string[] | undefined {
  const { typesPaths, typesPath } = tableOf(tasks);
  const paths: unknown[] = [typesPaths ?? typesPath].flat();
  const isNamed = paths.every((path) => typeof path === "string" && path !== "");
  return isNamed && paths.length > 0 ? paths.map(String) : undefined;
}

/** The dotted path of each value, such as `tasks.resultsPath`. */
function leavesOf(table: Table): readonly string[] {
  return Object.entries(table).flatMap(([key, value]) => {
    const below = leavesOf(tableOf(value));
    return below.length === 0 ? [key] : below.map((rest) => `${key}.${rest}`);
  });
}
