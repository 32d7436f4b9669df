import { readFileSync, statSync } from "node:fs";

import type { ConfigFile } from "../contract/config/config-file.ts";
import { limits } from "../core/limits.ts";
import type { ConfigText } from "./read-config-file.ts";

type Table = Readonly<Record<string, unknown>>;

/** All that stands at the top of the original's file, in whichever version. */
const originalKeys = new Set(
  "port database logLevel tasks workers timeMultiplier mcp scheduler reaper storage restart auth".split(
    " ",
  ),
);

/**
 * The settings in a `blanket.json` of the original Blanket. Undefined for any other file of that
 * name, since people upload such ones: those are no mistake, whatever is in them. Paths begin at
 * the working directory, as they did.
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
    .map((key) => `${path}: ${key} of the original Blanket means nothing here and is left out`);
  return { path, directory: here, values, notes };
}

/** Empty where it is none, can't be read, or is too large for a configuration. */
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

/** On loopback alone: the original listened everywhere, which is for the user to say here. */
function portOf(port: unknown): string | undefined {
  const number = typeof port === "string" && port !== "" ? Number(port) : port;
  const isPort = Number.isInteger(number) && Number(number) >= 0 && Number(number) <= 65_535;
  return isPort ? String(number) : undefined;
}

/** Older versions had one directory. */
function typesOf(tasks: unknown): string[] | undefined {
  const { typesPaths, typesPath } = tableOf(tasks);
  const paths: unknown[] = [typesPaths ?? typesPath].flat();
  const isNamed = paths.every((path) => typeof path === "string" && path !== "");
  return isNamed && paths.length > 0 ? paths.map(String) : undefined;
}

/** The paths of all values, as `tasks.resultsPath`. */
function leavesOf(table: Table): readonly string[] {
  return Object.entries(table).flatMap(([key, value]) => {
    const below = leavesOf(tableOf(value));
    return below.length === 0 ? [key] : below.map((rest) => `${key}.${rest}`);
  });
}
