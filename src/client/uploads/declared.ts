// Finds the paths that a task and its type name.

import { undefinedIf } from "../../core/errors.ts";
import {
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
): Promise<readonly string[]> {
  const patterns = [...tasks.flatMap(declaredByTask), ...files.flatMap(declaredByType)];
  const names = new Set([
    ...tasks.flatMap(({ type }) => type ?? []),
    ...files.flatMap(typesOfSteps),
  ]);
  for (const name of names) {
    if (isSubmittedType(name)) continue;
    // The submission explains an unknown type. A restricted token may not see a step's.
    const type = await findType(name).catch(undefinedIf("TYPE_NOT_FOUND", "SCOPE_EXCEEDED"));
    patterns.push(...declaredByType(type));
    for (const inner of typesOfSteps(type)) names.add(inner);
  }
  return [...new Set(patterns)];
}
