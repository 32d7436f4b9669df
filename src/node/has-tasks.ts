import { hasNamedValue } from "../core/named/named.ts";
import { traitsOf } from "../core/record/kind.ts";
import type { Store } from "../ports/store.ts";

/**
 * Whether a store holds anything that a user would miss: a task, even an ended one or one that
 * waits for its key, or a named record such as a secret.
 */
export async function hasTasks(store: Store): Promise<boolean> {
  for await (const { value } of store.scan("task")) {
    if (value === undefined || traitsOf(value).isListed || hasNamedValue(value)) return true;
  }
  for await (const _ of store.scan("pending", { limit: 1 })) return true;
  return false;
}
