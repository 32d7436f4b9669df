import type { RunName } from "../contract/keeper/line-fields.ts";
import { runKey } from "./journal-lines.ts";

/** A start that may have to wait until fewer than `maxRunning` commands run. */
type QueuedStart = RunName & { readonly maxRunning?: number };

/**
 * Starts that wait for a slot, oldest first. They are only in memory: an attempt that is not in the
 * journal has not started, and the next inquiry voids it.
 */
export interface StartQueue<T extends QueuedStart> {
  /** Replaces an earlier request for the same attempt, in its place. */
  put(start: T): void;
  find(name: RunName): T | undefined;
  /** Returns whether the attempt was queued. */
  remove(name: RunName): boolean;
  removeAll(): readonly T[];
  /** Starts as many as may run now. */
  advance(): void;
  size(): number;
}

export function createStartQueue<T extends QueuedStart>(
  running: () => number,
  start: (request: T) => void,
): StartQueue<T> {
  const queued = new Map<string, T>();
  return {
    put: (request) => void queued.set(runKey(request), request),
    find: (name) => queued.get(runKey(name)),
    remove: (name) => queued.delete(runKey(name)),
    removeAll() {
      const all = [...queued.values()];
      queued.clear();
      return all;
    },
    advance() {
      for (const [key, request] of queued) {
        if (running() >= (request.maxRunning ?? Infinity)) return;
        queued.delete(key);
        start(request);
      }
    },
    size: () => queued.size,
  };
}
