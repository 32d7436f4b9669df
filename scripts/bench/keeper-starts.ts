import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { createSystemClock } from "../../src/adapters/clock-system/clock-system.ts";
import { createKeeperRunner } from "../../src/adapters/runner-keeper/runner-keeper.ts";
import { taskIdOf, type NodeId } from "../../src/core/ids.ts";
import type { RunLimits } from "../../src/core/resources/enforcement.ts";
import { sha256 } from "../../src/node/sha256.ts";
import type { Runner } from "../../src/ports/runner.ts";
import { inDirectory, noopArgv, waitUntilGone } from "./bench-node.ts";
import { timed } from "./command.ts";
import type { Figure } from "./figure.ts";
import { silentLog } from "./seed.ts";

const keeperEntry = fileURLToPath(new URL("../../dist/keeper/main.js", import.meta.url));

/** The keeper without store, register and REST: two starts in hand, each with its log files. */
export const keeperStarts: Figure = {
  id: "keeper",
  title: "Keeper alone, without store or REST: two commands at a time",
  measure: ({ quick }) =>
    inDirectory(async (directory) => {
      const runner = createKeeperRunner(
        { clock: createSystemClock(), log: silentLog },
        { dataDirectory: directory, keeperEntry },
      );
      const runMany = createBatches(runner, directory);
      await runner.start();
      try {
        await runMany(50);
        const starts = quick ? 300 : 3_000;
        const ms = await timed(() => runMany(starts));
        const note = runner.status().spawner ?? "";
        const what = `${noopArgv.join(" ")}, start to exit`;
        return [
          { what, value: (starts * 1000) / ms, unit: "/s", note },
          {
            what: "added to one start by limits on memory, CPU and pids",
            value: await limitCostMs(runMany, starts / 3),
            unit: "ms",
            note: runner.status().enforcement?.memory ?? "",
          },
        ];
      } finally {
        const { keeperPid } = runner.status();
        await runner.disconnect();
        if (keeperPid !== null) await waitUntilGone(keeperPid);
      }
    }),
};

interface Batch {
  readonly atOnce?: number;
  readonly limits?: RunLimits;
}

/** Runs so many commands, by default two at any time, and resolves when the last has ended. */
type RunMany = (count: number, batch?: Batch) => Promise<void>;

/** The extra time from start to exit, which includes creating and removing the cgroups. */
async function limitCostMs(runMany: RunMany, starts: number): Promise<number> {
  const limits = { memoryBytes: 100_000_000, milliCpus: 1_000, pids: 100 };
  const plainMs = await timed(() => runMany(starts, { atOnce: 1 }));
  const limitedMs = await timed(() => runMany(starts, { atOnce: 1, limits }));
  return (limitedMs - plainMs) / starts;
}

function createBatches(runner: Runner, directory: string): RunMany {
  let batch: Batch = {};
  let launched = 0;
  let left = 0;
  let running = 0;
  let done: PromiseWithResolvers<void> = Promise.withResolvers();

  function launch(): void {
    while (left > 0 && running < (batch.atOnce ?? 2)) {
      left -= 1;
      running += 1;
      launched += 1;
      const id = idOf(launched);
      runner.launch({
        id,
        attempt: 1,
        argv: noopArgv,
        environment: { PATH: process.env["PATH"] ?? "" },
        directory: join(directory, "results", id),
        timeoutMs: 0,
        killGraceMs: 1_000,
        ...(batch.limits && { limits: batch.limits }),
      });
    }
    if (running === 0) done.resolve();
  }

  runner.listen({
    started() {},
    ended(id, attempt, { cause, exitCode }) {
      if (cause !== "exited" || exitCode !== 0) {
        done.reject(new Error(`${id} ended by ${cause}, ${exitCode}.`));
      }
      runner.acknowledge(id, attempt);
      running -= 1;
      launch();
    },
    voided(id, _attempt, reason) {
      done.reject(new Error(`${id} was not started: ${reason}`));
    },
  });

  return (count, next = {}) => {
    batch = next;
    done = Promise.withResolvers();
    left = count;
    launch();
    return done.promise;
  };
}

function idOf(seq: number) {
  return taskIdOf(sha256, {
    kind: "origin",
    origin: "bench" as NodeId,
    boot: 1,
    seq,
  });
}
