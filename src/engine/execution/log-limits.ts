import type { TaskId } from "../../core/ids.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import { type Loop, createPeriodic } from "../base/lifecycle.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Runs } from "./runs.ts";

interface LogLimitsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly runs: Runs;
}

/** Between two looks a log may outgrow its bound by what is written meanwhile. */
const lookEveryMs = 5_000;
/** Thousands may have ended since the last look. */
const trimsAtOnce = 32;

/**
 * Keeps task logs within their size limit while they run, and once more after they end. `stop` trims
 * one last time, because the next daemon does not know which attempts have just ended.
 */
export function createLogLimits({ ports, options, runs }: LogLimitsDeps): Loop {
  const { clock, files, log } = ports;
  let looked = Promise.resolve();
  /** Their logs could not be shortened at the last look, which is told once. */
  let growing: ReadonlySet<TaskId> = new Set();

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

  const loop = createPeriodic(clock, lookEveryMs, () => (looked = look()));

  return {
    start: loop.start,
    async stop() {
      await loop.stop();
      await looked;
      await look();
    },
  };
}
