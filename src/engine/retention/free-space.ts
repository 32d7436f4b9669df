import type { TaskId } from "../../core/ids.ts";
import { sleep } from "../../core/sleep.ts";
import { longestStopMs } from "../../core/stop/grace.ts";
import type { EnginePorts } from "../base/ports.ts";
import { isWithKeeper, type Run, type Runs } from "../execution/runs.ts";
import type { Collector } from "./collect.ts";

interface FreeSpaceDeps {
  readonly ports: EnginePorts;
  readonly runs: Runs;
  readonly collector: Collector;
}

const stopPollMs = 100;
/** How long to wait for killed processes, which may be blocked on the disk. */
const killWaitMs = 5_000;

/**
 * Stops a task's local processes and deletes its files, without using the store. For a removal on a
 * full disk, which can be stored only after it has freed space.
 * @throws STORE_UNAVAILABLE if the files cannot be deleted
 */
export async function deleteFilesFirst(deps: FreeSpaceDeps, id: TaskId): Promise<void> {
  const { ports, runs, collector } = deps;
  for (const run of runs.ofTask(id)) await stopAndWait(deps, run);
  await collector.withDeletionLock(id, () => ports.files.remove(id));
}

/** A deleted file keeps its space while a process has it open. */
async function stopAndWait({ ports, runs }: FreeSpaceDeps, run: Run): Promise<void> {
  const { id, attempt, journal } = run;
  if (!isWithKeeper(run)) return;
  runs.stop(id, attempt);
  const waitMsMax = longestStopMs(journal.killGraceMs) + killWaitMs;
  for (let waitedMs = 0; waitedMs < waitMsMax; waitedMs += stopPollMs) {
    // After the store has recovered, the attempt is completed as usual.
    if (!runs.has(id, attempt)) return;
    if ((await ports.runner.inquire(id, attempt)).kind !== "running") return;
    await sleep(ports.clock, stopPollMs);
  }
}
