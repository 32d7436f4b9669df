import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { defaultLogBytesMax } from "../../core/log/hole.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import { type Loop, createPeriodic } from "../base/lifecycle.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { createInputSharing } from "../files/input-sharing.ts";
import type { Replica } from "../replica/replica.ts";
import type { Runs } from "./runs.ts";

interface LogLimitsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly runs: Runs;
  readonly replica: Replica;
}

/** A log can exceed its limit by as much as the task writes in this interval. */
const trimEveryMs = 5_000;
/** Thousands of attempts may have ended since the last pass. */
const trimConcurrency = 32;

/**
 * Keeps task logs within their size limit while they run, and once more after they end. `stop`
 * trims one last time, because the next daemon does not know which attempts have just ended.
 * Those are also handed on to share their inputs.
 */
export function createLogLimits({ ports, options, runs, replica }: LogLimitsDeps): Loop {
  const share = createInputSharing({ ports, replica });
  const { clock, files, log, host } = ports;
  let lastPass = Promise.resolve();
  /** Tasks whose logs could not be trimmed in the last pass, so that each is logged only once. */
  let failing: ReadonlySet<TaskId> = new Set();
  /** The attempts whose logs were above the smallest limit in the last pass. */
  let largeLogs = 0;

  function currentLimit(): number {
    const { freeBytes, totalBytes } = host().disk;
    const knownBytes = totalBytes === 0 ? limits.logDiskBytesAssumed : freeBytes;
    return defaultLogBytesMax(knownBytes, largeLogs);
  }

  async function trimAll(): Promise<void> {
    const finished = runs.takeFinished();
    share(finished);
    const attempts = [...finished, ...runs.all()];
    const failed = new Set<TaskId>();
    const limit = attempts.length === 0 ? 0 : (options.logBytesMax ?? currentLimit());
    let large = 0;
    await mapConcurrent(attempts, trimConcurrency, async ({ id, attempt }) => {
      // The runner of a pack limits the log of each item.
      const isPack = replica.rows.get(id)?.details?.member?.pack !== undefined;
      const bytesMax = isPack ? Infinity : limit;
      try {
        const sizeBytes = await files.trimLogs(id, bytesMax, attempt, !runs.has(id, attempt));
        if (sizeBytes > limits.logBytesMaxMin) large += 1;
      } catch (error) {
        failed.add(id);
        if (failing.has(id)) return;
        log.warn("could not trim task logs; they may exceed the size limit", { task: id, error });
      }
    });
    failing = failed;
    largeLogs = large;
  }

  const loop = createPeriodic(clock, trimEveryMs, () => (lastPass = trimAll()));

  return {
    start: loop.start,
    async stop() {
      await loop.stop();
      await lastPass;
      await trimAll();
    },
  };
}
