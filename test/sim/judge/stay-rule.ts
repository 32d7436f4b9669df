import type { StoreOperation } from "../../../src/ports/store.ts";
import type { TaskBook } from "./task-facts.ts";

/** No node deletes a task that a user submitted, or a part of one, unless asked to (I60). */
export function createStayRule(tasks: TaskBook) {
  const submitted = new Set<string>();
  const parents = new Map<string, string>();

  function mustStay(id: string): boolean {
    if (tasks.of(id).isRemovalAsked) return false;
    return parents.has(id) ? mustStay(parents.get(id)) : submitted.has(id);
  }

  return {
    submitted: (id: string) => void submitted.add(id),
    synced(operations: readonly StoreOperation[]): string | undefined {
      for (const operation of operations) {
        if (operation.table !== "task") continue;
        const { key } = operation;
        if (operation.kind === "delete") {
          if (mustStay(key)) return `it deletes ${key}, which nobody has removed (I60)`;
          continue;
        }
        const { member, cleanupOf } = operation.value.decided.spec;
        const parent = member?.group ?? cleanupOf?.id;
        if (parent !== undefined) parents.set(key, parent);
      }
      return undefined;
    },
  };
}
