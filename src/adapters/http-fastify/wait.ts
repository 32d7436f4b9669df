import type { FastifyReply } from "fastify";

import { parseDuration } from "../../core/duration.ts";
import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { TaskControl } from "../../ports/control/tasks.ts";
import { controlFor } from "./incoming/restriction.ts";
import type { RouteDeps } from "./serve.ts";

/** The longest wait per request. A client that needs more can poll again. */
const waitMsMax = 24 * 3_600_000;

/** Parses `?wait=` to milliseconds; 0 means no wait. @throws QUERY_INVALID */
export function parseWait(given: string | undefined): number {
  if (given === undefined) return 0;
  const ms = parseDuration(given);
  if (ms !== undefined && ms <= waitMsMax) return ms;
  const shown = JSON.stringify(given.slice(0, 80));
  throw new BlanketError(
    "QUERY_INVALID",
    `wait is ${shown}, which is not a valid duration of at most one day; use seconds, or a string such as "90s" or "10m".`,
    { field: "wait" },
  );
}

export type Waits = ReturnType<typeof createWaits>;

/** The requests of one node that wait for the end of a task. */
export function createWaits({ control, clock, holds }: RouteDeps<Pick<TaskControl, "wait">>) {
  let open = 0;
  return {
    open: () => open,
    /** Returns the task when it ends, the time passes, the caller leaves or the node stops. */
    async wait({ id }: TaskView, waitMs: number, reply: FastifyReply): Promise<TaskView> {
      const hold = holds.hold(reply);
      const cancelTimer = clock.after(waitMs, hold.abort);
      open += 1;
      try {
        return await controlFor(reply.request, control).wait(id as TaskId, hold.signal);
      } finally {
        open -= 1;
        cancelTimer();
        hold.release();
      }
    },
  };
}
