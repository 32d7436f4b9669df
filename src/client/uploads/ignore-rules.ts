import { readFileSync } from "node:fs";
import { isAbsolute, join, relative, sep } from "node:path";

import { bytesOf } from "../../archive/name-bytes.ts";
import { orUndefined } from "../../core/errors.ts";
import { ignoreFile, keepDirectory, parseRules, type Rules } from "./patterns.ts";

export function readRules(file: string, pathOf: Rules["pathOf"]): Rules {
  return parseRules(file, readFileSync(bytesOf(file)), pathOf);
}

/**
 * The ignore files from the current directory down to `root`'s parent, innermost first. They do not
 * apply to the upload. A pattern for `root` itself does not count, because the user asked for it.
 */
export function rulesAbove(root: string, current = "."): readonly Rules[] {
  const way = relative(current, root);
  const names = way.split(sep);
  if (way === "" || names[0] === ".." || isAbsolute(way)) return [];
  const found: Rules[] = [];
  for (const depth of names.keys()) {
    const below = names.slice(depth);
    const file = join(current, ...names.slice(0, depth), ignoreFile);
    const rules = orUndefined(() => readRules(file, (path) => [...below, path].join("/")));
    if (rules === undefined) continue;
    for (const last of below.keys()) keepDirectory(rules, `${below.slice(0, last + 1).join("/")}/`);
    found.unshift(rules);
  }
  return found;
}
