import { dirname } from "node:path";

import { BlanketError } from "../core/errors.ts";
import { placedProblem } from "../core/task-type/task-type.ts";
import { parseToml } from "./parse-toml.ts";
import { readBytes } from "./read-text.ts";

export interface ConfigText {
  readonly path: string;
  /** Base directory for relative paths. */
  readonly directory: string;
  /** Not validated yet: the schema is slow to load, and client commands need only two keys. */
  readonly values: Readonly<Record<string, unknown>>;
  /** The TOML source, for the line numbers of errors. */
  readonly text: string;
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
  const parsed = parseToml(readBytes(path, sentence));
  if (parsed.kind === "document") {
    return {
      path,
      directory: dirname(path),
      values: parsed.document,
      text: parsed.text,
      notes: [],
    };
  }
  const { message: _message, ...place } = parsed.problem;
  throw new BlanketError("CONFIG_INVALID", placedProblem(path, parsed.problem), {
    file: path,
    ...place,
  });
}
