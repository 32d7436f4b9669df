import type { DeliveryResult } from "../../../src/core/hook/hook.ts";
import type { TaskId } from "../../../src/core/ids.ts";

/**
 * Returns the rule that all deliveries of an event name one task, and that at most one of them
 * starts it. A task that has lost its quorum can be created again.
 */
export function createHookRule(isForgotten: (id: TaskId) => boolean) {
  const taskOf = new Map<string, string>();
  const started = new Set<string>();
  return (event: string, { outcome, task }: DeliveryResult): string | undefined => {
    if (task === null) return `it is ${outcome}, and has no task`;
    const first = taskOf.get(event) ?? task;
    taskOf.set(event, first);
    if (task !== first) return `it has the tasks ${first} and ${task}`;
    if (outcome !== "started") return undefined;
    const isRepeated = started.has(event) && !isForgotten(task as TaskId);
    started.add(event);
    return isRepeated ? "an earlier delivery has started its task" : undefined;
  };
}
