// A submitted file lies in a working directory, among files that are no part of the job.

import { existsSync, lstatSync } from "node:fs";
import { dirname, join, relative, sep } from "node:path";

import {
  ignoredBy,
  ignoreFile,
  readRules,
  type Rules,
  rulesAbove,
} from "../../client/uploads/ignore-rules.ts";
import { includesOf, type TypeSource } from "../../config/task-type/type-source.ts";

/** The included files of a submitted file. Nothing that a pattern names is left out. */
export async function submittedIncludes(source: TypeSource) {
  const root = dirname(source.path);
  const rules = new Map<string, readonly Rules[]>();
  const warnings = new Set<string>();

  function isUnwanted(directory: string, name: string): boolean {
    const path = join(directory, name);
    if (name === "__pycache__" || path === join(source.path)) return true;
    const own = rules.get(directory) ?? rulesFor(directory, root);
    rules.set(directory, own);
    const isDirectory = lstatSync(path, { throwIfNoEntry: false })?.isDirectory();
    if (ignoredBy(own, isDirectory ? `${name}/` : name) !== undefined) return true;
    if (!existsSync(join(path, "pyvenv.cfg"))) return false;
    warnings.add(
      `leaving out ${path}, because a virtual environment works only on the machine that made it`,
    );
    return true;
  }

  const includes = await includesOf(source, (path, pattern) => {
    const named = new Set(["", ...pattern.split(/[/{},]/), ...pattern.split("/")]);
    const names = relative(root, path).split(sep);
    return names.some(
      (name, depth) => !named.has(name) && isUnwanted(join(root, ...names.slice(0, depth)), name),
    );
  });
  return { includes, warnings: [...warnings] };
}

function rulesFor(directory: string, root: string): readonly Rules[] {
  const file = join(directory, ignoreFile);
  const own = existsSync(file) ? [readRules(file, (name) => name)] : [];
  return [...own, ...rulesAbove(directory, root)];
}
