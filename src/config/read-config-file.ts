import { dirname } from "node:path";

import { parse, TomlError } from "smol-toml";

import { BlanketError } from "../core/errors.ts";
import { readText } from "./read-text.ts";

/** What a file says. */
export interface ConfigText {
  readonly path: string;
  /** Where relative paths in it begin. */
  readonly directory: string;
  /** Not checked yet: the schema takes long to load, and commands need two keys of it. */
  readonly values: Readonly<Record<string, unknown>>;
  /** For the log: what in it has no meaning. */
  readonly notes: readonly string[];
}

/**
 * Reads a TOML file.
 *
 * @throws CONFIG_INVALID with file, line and column where it does not parse
 */
export function readConfigFile(path: string): ConfigText {
  const sentence = (why: string): string =>
    `the file ${path} ${why}; name another with BLANKET_CONFIG or a node's --config, or /dev/null for none: every setting has a default.`;
  const values = parseToml(path, readText(path, sentence));
  return { path, directory: dirname(path), values, notes: [] };
}

function parseToml(path: string, text: string): ConfigText["values"] {
  try {
    return parse(text);
  } catch (cause) {
    if (!(cause instanceof TomlError)) throw cause;
    const { line, column } = cause;
    // The library shows the place in a drawing below its sentence.
    const [why = ""] = cause.message.split("\n");
    throw new BlanketError(
      "CONFIG_INVALID",
      `${path}:${line}:${column}: ${why.replace(/^Invalid TOML document: /, "")}.`,
      { file: path, line, column },
      cause,
    );
  }
}
