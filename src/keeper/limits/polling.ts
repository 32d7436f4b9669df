import type { ProcessStat } from "../../contract/proc/stat.ts";
import { outOfMemory } from "../../core/resources/breach.ts";
import type { RunLimits } from "../../core/resources/enforcement.ts";
import { residentBytes, unreclaimableBytes } from "../usage/process-memory.ts";
import type { Guard } from "./guard.ts";

/** Needs no rights, but sees an excess only after it has happened, and cannot limit CPU. */
export function createPollingGuard(
  { memoryBytes, pids }: RunLimits,
  members: () => readonly ProcessStat[],
): Guard {
  return {
    create: () => [],
    check() {
      if ((memoryBytes ?? pids) === undefined) return undefined;
      const processes = members();
      const threads = processes.reduce((sum, process) => sum + process.threads, 0);
      if (pids !== undefined && threads > pids) {
        const text = `Killed: too many processes and threads (${threads}, with pids = ${pids}).`;
        return { cause: "pids-limit", text };
      }
      // The first figure is cheap and never too low. The second takes milliseconds.
      const isOver =
        memoryBytes !== undefined &&
        residentBytes(processes).sum > memoryBytes &&
        unreclaimableBytes(processes) > memoryBytes;
      return isOver ? outOfMemory(memoryBytes) : undefined;
    },
    counters: () => ({}),
    remove: () => true,
  };
}
