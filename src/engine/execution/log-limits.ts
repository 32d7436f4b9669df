import type { TaskId } from "../../core/ids.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import type { EngineContext } from "../context.ts";
import type { Runs } from "./runs.ts";

/** Keeps the logs of tasks within their bound: while they run, and once more after their end. */
export interface LogLimits {
  start(): void;
  /** Takes a last look: the next daemon does not know what has ended just now. */
  stop(): Promise<void>;
}

/** Between two looks a log may outgrow its bound by what is written meanwhile. */
const lookEveryMs = 5_000;
/** Thousands may have ended since the last look. */
const trimsAtOnce = 32;

export function createLogLimits(
  { ports, options }: EngineContext,
  runs: Pick<Runs, "all" | "takeFinished">,
): LogLimits {
  const { clock, files, log } = ports;
  let looked = Promise.resolve();
  /** Their logs could not be shortened at the last look, which is told once. */
  let growing: ReadonlySet<TaskId> = new Set();
  let cancel: (() => void) | undefined;

  async function look(): Promise<void> {
    const attempts = [...runs.takeFinished(), ...runs.all()];
    const failed = new Set<TaskId>();
    await mapConcurrent(attempts, trimsAtOnce, async ({ id, attempt }) => {
      try {
        await files.trimLogs(id, options.logBytesMax, attempt);
      } catch (error) {
        failed.add(id);
        if (growing.has(id)) return;
        log.warn("the logs of a task can't be shortened now, and grow", { task: id, error });
      }
    });
    growing = failed;
  }

  function plan(): void {
    cancel = clock.after(lookEveryMs, () => {
      looked = look().then(() => {
        if (cancel !== undefined) plan();
      });
    });
  }

  return {
    start: plan,
    async stop() {
      cancel?.();
      cancel = undefined;
      await looked;
      await look();
    },
  };
}
