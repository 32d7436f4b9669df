import { dirname } from "node:path";

import { parse, TomlError } from "smol-toml";

import { BlanketError } from "../core/errors.ts";
import { readText } from "./read-text.ts";

export interface ConfigText {
  readonly path: string;
  /** Base directory for relative paths. */
  readonly directory: string;
  /** Not validated yet: the schema is slow to load, and client commands need only two keys. */
  readonly values: Readonly<Record<string, unknown>>;
  /** Log messages about ignored keys. */
  readonly notes: readonly string[];
}

/**
 * Reads a TOML file.
 *
 * @throws CONFIG_INVALID with the file, line and column of a syntax error
 */
export function readConfigFile(path: string): ConfigText {
  const sentence = (why: string): string =>
    `the configuration file ${path} ${why}; choose another with BLANKET_CONFIG or \`blanket node --config\`, or use /dev/null for the defaults.`;
  const values = parseToml(path, readText(path, sentence));
  return { path, directory: dirname(path), values, notes: [] };
}

function parseToml(path: string, text: string): ConfigText["values"] {
  try {
    return parse(text);
  } catch (cause) {
    if (!(cause instanceof TomlError)) throw cause;
    const { line, column } = cause;
    // The lines after the first are an excerpt of the file.
    const [why = ""] = cause.message.split("\n");
    throw new BlanketError(
      "CONFIG_INVALID",
      `${path}:${line}:${column}: ${why.replace(/^Invalid TOML document: /, "")}.`,
      { file: path, line, column },
      cause,
    );
  }
}
