// Finds the paths that a task and its type name.

import { undefinedIf } from "../../core/errors.ts";
import {
  dataPathsOf,
  type Declared,
  declaredByTask,
  declaredByType,
  type DeclaringFields,
  typesOfSteps,
} from "../../core/output/declared-paths.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";

export type Declaring = DeclaringFields & { readonly type?: string | null | undefined };

/** `files` has the keys of submitted files, which no node knows yet. */
export async function declaredPaths(
  findType: (name: string) => Promise<unknown>,
  tasks: readonly Declaring[],
  files: readonly unknown[] = [],
): Promise<Declared> {
  const tables = [...files];
  const names = new Set([
    ...tasks.flatMap(({ type }) => type ?? []),
    ...files.flatMap(typesOfSteps),
  ]);
  for (const name of names) {
    if (isSubmittedType(name)) continue;
    // The submission explains an unknown type. A restricted token may not see a step's.
    const type = await findType(name).catch(undefinedIf("TYPE_NOT_FOUND", "SCOPE_EXCEEDED"));
    tables.push(type);
    for (const inner of typesOfSteps(type)) names.add(inner);
  }
  const patterns = [...tasks.flatMap(declaredByTask), ...tables.flatMap(declaredByType)];
  return { patterns: [...new Set(patterns)], dataPaths: dataPathsOf(tasks, tables) };
}
