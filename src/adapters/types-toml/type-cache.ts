import { dirname } from "node:path";

import { loadTypeFile, unreadableType } from "../../config/task-type/load-type.ts";
import { stampOf } from "../../config/task-type/read-type-file.ts";
import { whyNotAType } from "../../config/task-type/type-format.ts";
import { unappliedHooks } from "../../core/hook/hook.ts";
import { unappliedSchedules } from "../../core/named/applied-type.ts";
import { placedProblem } from "../../core/task-type/task-type.ts";
import type { LoadedType, TypeEntry } from "../../core/task-type/type-entry.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Log } from "../../ports/log.ts";

/**
 * File systems keep times in ticks of up to two seconds, so a file that changed this recently can
 * change again without a new stamp. It is read on every lookup until then.
 */
const settledAfterMs = 2_000;

interface Cached {
  readonly stamp: string;
  readonly settled: boolean;
  readonly look: Look;
}

/** The result of checking a path. */
export type Look =
  | { readonly kind: "entry"; readonly entry: TypeEntry }
  /** It is unknown whether the file exists, because stat failed. */
  | { readonly kind: "hidden"; readonly entry: TypeEntry }
  /** A JSON or MessagePack file with other contents. */
  | { readonly kind: "ignored"; readonly why: string }
  | { readonly kind: "absent" };

/** Entries of type files by path, read again when a file has changed. */
export interface TypeCache {
  lookAt(path: string, name: string): Look;
}

/** Only existing files are cached, so the directories bound its size. */
export function createTypeCache(clock: Clock, log: Log, shipped?: string): TypeCache {
  const cache = new Map<string, Cached>();

  const read = (path: string, name: string): Look => {
    const why = whyNotAType(path);
    if (why !== undefined) return { kind: "ignored", why };
    const loaded = loadTypeFile(path, name);
    if (loaded === undefined) return { kind: "absent" };
    const before = cache.get(path)?.look;
    if (before?.kind === "entry" && isSame(before.entry, loaded)) return before;
    const origin = dirname(path) === shipped ? ({ isShipped: true } as const) : {};
    const entry = { ...loaded, ...origin, configFile: path, loadedAt: clock.now() };
    tellProblems(log, entry);
    return { kind: "entry", entry };
  };

  return {
    lookAt: (path, name) => {
      const stamp = stampOf(path);
      if (stamp.kind === "unreadable") {
        const loaded = unreadableType(name, stamp.message);
        return { kind: "hidden", entry: { ...loaded, configFile: path, loadedAt: clock.now() } };
      }
      const cached = cache.get(path);
      if (stamp.kind === "stamp" && cached?.settled === true && cached.stamp === stamp.text) {
        return cached.look;
      }
      const look: Look = stamp.kind === "absent" ? stamp : read(path, name);
      if (stamp.kind === "stamp" && look.kind !== "absent") {
        const settled = clock.now() - stamp.changedAt > settledAfterMs;
        cache.set(path, { stamp: stamp.text, settled, look });
      } else cache.delete(path);
      return look;
    },
  };
}

function isSame(entry: TypeEntry, loaded: LoadedType): boolean {
  return (
    entry.digest === loaded.digest && entry.problems[0]?.message === loaded.problems[0]?.message
  );
}

function tellProblems(log: Log, { name, configFile, problems, type }: TypeEntry): void {
  if (type?.schedules !== undefined) log.warn(unappliedSchedules(configFile), { type: name });
  if (type?.hooks?.length) log.warn(unappliedHooks(configFile), { type: name });
  const [first, ...others] = problems.map((problem) => placedProblem(configFile, problem));
  if (first === undefined) return;
  const more = others.length > 0 ? ` (and ${others.length} more)` : "";
  log.warn(`the task type ${name} cannot be used: ${first}${more}`, {
    type: name,
    problems: [first, ...others],
  });
}
