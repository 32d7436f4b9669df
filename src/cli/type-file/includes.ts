// A submitted file lies in a working directory, among files that are no part of the job.

import { existsSync, lstatSync } from "node:fs";
import { basename, dirname, join } from "node:path";

import { createIncludeFilter } from "../../archive/include-filter.ts";
import { readRules, rulesAbove } from "../../client/uploads/ignore-rules.ts";
import { ignoredBy, ignoreFile, type Rules } from "../../client/uploads/patterns.ts";
import { includesOf, type TypeSource } from "../../config/task-type/type-source.ts";

/** The included files of a submitted file. Nothing that a pattern names is left out. */
export async function submittedIncludes(source: TypeSource) {
  const root = dirname(source.path);
  const rules = new Map<string, readonly Rules[]>();
  const warnings = new Set<string>();

  function isUnwanted(path: string): boolean {
    const directory = dirname(path);
    const name = basename(path);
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

  const { leavesOut, notices } = createIncludeFilter(root, isUnwanted);
  const includes = await includesOf(source, { leavesOut, isSubmitted: true });
  return { includes, warnings: [...warnings, ...notices(includes)] };
}

function rulesFor(directory: string, root: string): readonly Rules[] {
  const file = join(directory, ignoreFile);
  const own = existsSync(file) ? [readRules(file, (name) => name)] : [];
  return [...own, ...rulesAbove(directory, root)];
}
