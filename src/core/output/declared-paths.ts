// The paths that a task says it reads. An upload sends them although Git ignores them. Outputs are
// not among them, because an old one would pass for the task's own. Python's `_declared.py` follows
// this file. It also has the paths of the task's data sets, which an upload leaves out.
// @see docs/files-reference.md#ignored-files

import { dataPathIn } from "../spec/data-use.ts";
import { outputMatcher, outputSearcher } from "./select.ts";

/** The fields of a submission, an edit or a task. */
export interface DeclaringFields {
  readonly checkpointPaths?: readonly string[] | null | undefined;
  readonly stdin?: string | null | undefined;
  readonly data?: readonly string[] | null | undefined;
  readonly cwd?: string | null | undefined;
  readonly here?: boolean | null | undefined;
  /** In the view of a workflow run, `data` lacks that of the steps. */
  readonly group?: object | null | undefined;
}

export interface Declared {
  /** The patterns of the paths that the task reads. */
  readonly patterns: readonly string[];
  /** The paths at which it gets a link to a data set. */
  readonly dataPaths: readonly string[];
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

/** `tables` has the keys of the tasks' types, and of the types that their steps run. */
export function dataPathsOf(tasks: readonly DeclaringFields[], tables: readonly unknown[]) {
  if (tasks.some(({ cwd, here }) => cwd || here)) return [];
  const dropsOthers = tasks.some(
    ({ data, group }) => data?.includes("") || (data?.length === 0 && !group),
  );
  const withLinks = tables.filter((table) => tableOf(table)["cwd"] === undefined);
  // A step with `uses` gets only the uploads that it names.
  const ofTypes = withLinks
    .flatMap((table) => [tableOf(table), ...stepsOf(table)])
    .filter((keys) => (keys["cwd"] ?? keys["uses"]) === undefined);
  const lists = [
    ...tasks.map(({ data }) => data),
    ...(dropsOthers ? [] : ofTypes.map((keys) => keys["data"])),
  ];
  return textsIn(lists).map(dataPathIn);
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
