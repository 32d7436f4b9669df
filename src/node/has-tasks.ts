import { traitsOf } from "../core/task/kind.ts";
import type { Store } from "../ports/store.ts";

/** Whether a store holds any task: ended ones included, and those that wait for their keys. */
export async function hasTasks(store: Store): Promise<boolean> {
  // One of two records may be that of the key space.
  for await (const { value } of store.scan("task", { limit: 2 })) {
    if (value === undefined || traitsOf(value).isListed) return true;
  }
  for await (const _ of store.scan("pending", { limit: 1 })) return true;
  return false;
}
