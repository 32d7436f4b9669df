import { isLive } from "../contract/proc/stat.ts";
import type { Past } from "./journal-lines.ts";
import { recoverLogs } from "./output/log-files.ts";
import type { Outputs } from "./output/outputs.ts";
import { listProcesses, nonceOf } from "./process/processes.ts";
import type { RunTable } from "./run-table.ts";
import { type Run, runFromPast } from "./run.ts";

/**
 * Restores the runs of earlier keepers from the journal. Runs that may still be alive go into
 * `liveByNonce`. The keeper can detect when they end, but not their exit status.
 */
export function restoreRuns(
  { byKey, liveByNonce }: RunTable,
  outputs: Outputs,
  past: Past,
  bootId: string,
): void {
  for (const from of past.runs.values()) {
    const run = runFromPast(from);
    byKey.set(run.key, run);
    if (run.phase === "over") continue;
    if (from.kernelBootId === bootId) {
      if (run.pid === 0) findCommand(run);
      if (run.directory !== undefined) run.output = outputs.inherit(run.directory);
      liveByNonce.set(run.nonce, run);
    } else {
      if (run.directory !== undefined) recoverLogs(run.directory);
      run.phase = "over";
      run.end = { cause: "lost", at: Date.now(), reason: "The machine was rebooted." };
    }
  }
}

/** Finds a run's process by nonce, because its keeper died before it journaled the pid. */
function findCommand(run: Run): void {
  const leaders = listProcesses()
    .processes.filter((process) => isLive(process) && process.pid === process.group)
    .filter(({ pid }) => nonceOf(pid) === run.nonce)
    .toSorted((left, right) => left.startTicks - right.startTicks);
  const [first] = leaders;
  if (first === undefined) return;
  run.pid = first.pid;
  run.session = first.session;
  run.startTicks = first.startTicks;
}
