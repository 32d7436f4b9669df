// The paths that a task says it reads. An upload sends them although Git ignores them. Outputs are
// not among them, because an old one would pass for the task's own. Python's `_declared.py` follows
// this file. @see docs/files-reference.md#ignored-files

import { outputMatcher, outputSearcher } from "./select.ts";

/** The fields of a submission, an edit or a task. */
export interface DeclaringFields {
  readonly checkpointPaths?: readonly string[] | null | undefined;
  readonly stdin?: string | null | undefined;
}

export function declaredByTask({ checkpointPaths, stdin }: DeclaringFields): string[] {
  return naming(checkpointPaths, [stdin]);
}

/** `table` has the keys of a type's file, which may be invalid. */
export function declaredByType(table: unknown): string[] {
  return [tableOf(table), ...stepsOf(table)].flatMap((keys) => {
    const { step, file, files } = tableOf(keys["each"]);
    const items = step === undefined ? [file, files] : [];
    return naming(keys["checkpoint_paths"], [keys["uses"], ...items]);
  });
}

/** The stored types that the steps of a type's file run. */
export function typesOfSteps(table: unknown): string[] {
  return textsIn(stepsOf(table).map((step) => step["type"]));
}

/**
 * `*` names nothing, and an input such as `*.json` would take along a file of keys. So a pattern
 * must begin with a name, and that of a checkpoint must have more than wildcards.
 */
function naming(checkpoints: unknown, others: readonly unknown[]): string[] {
  return [
    ...textsIn([checkpoints]).filter((pattern) => /[^*?./]/.test(pattern)),
    ...textsIn(others).filter((pattern) => /^(?:\.\/)*\.?[^*?[./]/.test(pattern)),
  ];
}

/** Tells whether to send a file, or to look into a directory, whose path ends with a slash. */
export function declaredMatcher(patterns: readonly string[]): (path: string) => boolean {
  const isDeclared = outputMatcher(patterns);
  const mayHaveDeclared = outputSearcher(patterns);
  return (path) => (path.endsWith("/") ? mayHaveDeclared(path.slice(0, -1)) : isDeclared(path));
}

function stepsOf(table: unknown) {
  return Object.values(tableOf(tableOf(table)["steps"])).map(tableOf);
}

function tableOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === "object" ? { ...value } : {};
}

function textsIn(values: readonly unknown[]): string[] {
  return values.flat().filter((one) => typeof one === "string");
}
