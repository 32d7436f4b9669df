import type { Step, TaskType } from "../task-type/task-type.ts";

/**
 * Whether any key of the step, of the type that it runs or of a nested step names `BLANKET_INDEX`.
 * A type that `typeOf` does not know may name it.
 */
export function namesIndex(step: Step, typeOf: (name: string) => TaskType | undefined): boolean {
  if (hasIndex(step)) return true;
  if (step.work.kind === "inline") return false;
  const type = typeOf(step.work.name);
  if (type === undefined || hasIndex(type)) return true;
  return type.steps?.some((nested) => namesIndex(nested, typeOf)) === true;
}

export function hasIndex(definition: object): boolean {
  return JSON.stringify(definition).includes("BLANKET_INDEX");
}
