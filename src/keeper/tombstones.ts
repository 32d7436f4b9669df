import type { RunName } from "../contract/keeper/line-fields.ts";
import { limits } from "../core/limits.ts";
import { runKey } from "./journal-lines.ts";

/** An attempt whose end is stored elsewhere, and since when, in unix milliseconds. */
export interface Acknowledged extends RunName {
  readonly at: number;
}

/** The latest of them: known only as not to be started again. */
export interface Tombstones {
  add(run: RunName): void;
  /**
   * Not for ever: once a key's task has left, the key may make another one under the same id, whose
   * attempts are counted anew.
   */
  has(run: RunName): boolean;
  /** Oldest first. */
  all(): readonly Acknowledged[];
}

/** `past` as a journal tells it, which may not know the times. */
export function createTombstones(
  past: readonly (RunName & { readonly at?: number })[],
  now: () => number = Date.now,
): Tombstones {
  const runs = new Map<string, Acknowledged>();

  function add({ id, attempt, at = now() }: RunName & { readonly at?: number }): void {
    runs.set(runKey({ id, attempt }), { id, attempt, at });
    if (runs.size <= limits.keeperForgottenMax) return;
    for (const oldest of runs.keys()) {
      runs.delete(oldest);
      return;
    }
  }

  for (const run of past) add(run);
  return {
    add: ({ id, attempt }) => add({ id, attempt }),
    has(run) {
      const at = runs.get(runKey(run))?.at;
      return at !== undefined && now() - at < limits.keeperForgottenMs;
    },
    all: () => [...runs.values()],
  };
}
