import { BlanketError } from "../../core/errors.ts";
import { isTaskId, isTaskIdPrefix, type TaskId } from "../../core/ids.ts";
import type { TaskIndex } from "./task-index.ts";

/** Implements `Replica.resolve`. */
export function resolveId(
  rows: TaskIndex,
  damaged: ReadonlySet<TaskId>,
  idOrPrefix: string,
): TaskId {
  const text = idOrPrefix.toLowerCase();
  if (isTaskId(text) && rows.get(text) !== undefined) return text;
  const found = isTaskIdPrefix(text) ? rows.byPrefix(text, 3) : [];
  const only = found[0] ?? (isTaskIdPrefix(text) ? firstWithPrefix(damaged, text) : undefined);
  if (only === undefined) {
    const count = rows.size();
    const listed = count === 1 ? "the only task" : `all ${count.toLocaleString("en")}`;
    const hint = count === 0 ? "There are no tasks yet" : `\`blanket ps -a\` lists ${listed}`;
    const problem = text === "" ? "the task id is empty" : `no task starts with ${idOrPrefix}`;
    throw new BlanketError("TASK_UNKNOWN", `${problem}. ${hint}.`, { id: idOrPrefix });
  }
  if (found.length > 1) {
    throw new BlanketError(
      "ID_AMBIGUOUS",
      `several tasks start with ${idOrPrefix} (${found.join(", ")} …); give more digits.`,
      { id: idOrPrefix, candidates: found },
    );
  }
  return only;
}

function firstWithPrefix(ids: ReadonlySet<TaskId>, prefix: string): TaskId | undefined {
  for (const id of ids) if (id.startsWith(prefix)) return id;
  return undefined;
}
