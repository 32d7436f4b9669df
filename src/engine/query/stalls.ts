import type { TaskId } from "../../core/ids.ts";
import type { Resettable } from "../base/lifecycle.ts";

/** Why this node's last try to advance a group, or to release a dependent, lacked data. */
export interface Stalls extends Resettable {
  note(id: TaskId, cause: string | undefined): void;
  has(id: TaskId): boolean;
  /** `reason`, followed by the cause if there is one. */
  explain(id: TaskId, reason: string): string;
  causeOf(id: TaskId): string | undefined;
}

export function createStalls(): Stalls {
  const causes = new Map<TaskId, string>();
  return {
    note(id, cause) {
      if (cause === undefined) causes.delete(id);
      else causes.set(id, cause);
    },
    has: (id) => causes.has(id),
    causeOf: (id) => causes.get(id),
    explain: (id, reason) => (causes.has(id) ? `${reason}; ${causes.get(id)}` : reason),
    reset: () => causes.clear(),
  };
}
