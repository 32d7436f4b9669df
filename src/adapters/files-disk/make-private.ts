import { chmodSync } from "node:fs";

import { createRateLimit } from "../../core/access/rate-limit.ts";
import { errnoOf } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Log } from "../../ports/log.ts";
import type { TaskDirectories } from "./task-directories.ts";

/** For each task. The directory of a running one is closed again every second. */
const warningRate = { countMax: 1, windowMs: 3_600_000 };
const warnedTasksMax = 1_000;

export function createMakePrivate(
  { clock, log }: { readonly clock: Clock; readonly log: Log },
  directories: TaskDirectories,
): (id: TaskId, attempt: number) => void {
  const warnings = createRateLimit(warningRate, warnedTasksMax);
  return (id, attempt) => {
    try {
      chmodSync(directories.pathOf(id, attempt), 0o700);
    } catch (error) {
      const code = errnoOf(error);
      if (code === "ENOENT" || warnings.waitMs(id, clock.now()) > 0) return;
      warnings.count(id, clock.now());
      log.warn("cannot make a task's directory private, so other users may be able to read it", {
        task: id,
        attempt,
        code,
      });
    }
  };
}
