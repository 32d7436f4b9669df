import { existsSync } from "node:fs";
import { join, resolve } from "node:path";

import { readPath } from "../../config/read-setting.ts";

/** Receives a message for the node's log. */
export type Note = (sentence: string) => void;

/**
 * A node's data may be under the unexpanded path, in a directory whose name is `~`. The node keeps
 * using such a directory, because it would otherwise start without its tasks and its identity.
 *
 * @throws CONFIG_INVALID
 */
export function readDataPath(text: string, named: string, directory: string, note: Note): string {
  const literal = resolve(directory, text);
  if (!/^[~$%]/.test(text) || !existsSync(join(literal, "cluster.json"))) {
    return readPath(text, named, directory);
  }
  note(
    `${named} is ${text}, but an earlier version stored this node's data in ${literal}, so that directory is used; stop the node and move the directory to the intended place`,
  );
  return literal;
}
