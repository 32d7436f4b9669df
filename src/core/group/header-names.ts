// The names by which a step shows that the first row of its table is a header.

import type { Step, TaskType } from "../task-type/task-type.ts";
import { namesIn } from "./item-doubts.ts";
import { formatOfPath } from "./item-file.ts";
import { textOf } from "./step-text.ts";

interface HeaderFacts {
  /** The steps that follow it, and so get its columns too. */
  readonly followers: readonly Step[];
  readonly typeOf: (name: string) => TaskType | undefined;
  /** The workflow is a stored type, or a schedule runs it. Nobody may be there to see an error. */
  readonly isStored: boolean;
}

/**
 * Undefined if the step has no table to check. A stored workflow is checked only if it reads the
 * bare item. If it does not, its program reads the columns, and fails by itself without a header.
 */
export function headerNames(step: Step, facts: HeaderFacts): readonly string[] | undefined {
  const file = step.items && "file" in step.items ? step.items.file : "";
  if (formatOfPath(file) !== "table" && !file.endsWith("}}")) return undefined;
  const readers = [step, ...facts.followers];
  const seen = new Set<string>();
  const names = namesIn(readers.flatMap((each) => textsOf(each, facts, seen)).join("\n"));
  const readsItem = names.includes("BLANKET_ITEM") || readers.some(({ itemName }) => itemName);
  return readsItem || !facts.isStored ? names : undefined;
}

/** Includes the steps of nested workflows. `seen` has the types that were read already. */
function textsOf(step: Step, facts: HeaderFacts, seen: Set<string>): readonly string[] {
  const { work, uses } = step;
  const isNew = work.kind === "type" && !seen.has(work.name);
  if (isNew) seen.add(work.name);
  const target = isNew ? facts.typeOf(work.name) : undefined;
  const nested = (target?.steps ?? []).flatMap((each) => textsOf(each, facts, seen));
  return [textOf(step, target), ...(uses?.files ?? []), ...nested];
}
