import { BlanketError } from "../../core/errors.ts";
import { isTaskId, isTaskIdPrefix, type TaskId } from "../../core/ids.ts";
import type { TaskIndex } from "./task-index.ts";

/** The task that a whole id or its beginning means; see `Replica.resolve`. */
export function resolveId(
  rows: TaskIndex,
  damaged: ReadonlySet<TaskId>,
  idOrPrefix: string,
): TaskId {
  const text = idOrPrefix.toLowerCase();
  if (isTaskId(text) && rows.get(text) !== undefined) return text;
  const found = isTaskIdPrefix(text) ? rows.byPrefix(text, 3) : [];
  const only = found[0] ?? (isTaskIdPrefix(text) ? firstWith(damaged, text) : undefined);
  if (only === undefined) {
    const all = rows.size();
    const have = all === 1 ? "lists the one there is" : `lists all ${all.toLocaleString("en")}`;
    const rest = all === 0 ? "There are no tasks yet" : `\`blanket ps -a\` ${have}`;
    const none = text === "" ? "no task has an empty id" : `no task starts with ${idOrPrefix}`;
    throw new BlanketError("TASK_UNKNOWN", `${none}. ${rest}.`, { id: idOrPrefix });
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

function firstWith(ids: ReadonlySet<TaskId>, prefix: string): TaskId | undefined {
  for (const id of ids) if (id.startsWith(prefix)) return id;
  return undefined;
}
