import type { ProcessStat } from "../../contract/proc/stat.ts";
import type { Reason } from "../../core/causes.ts";
import { outOfMemory } from "../../core/resources/breach.ts";
import type { RunLimits } from "../../core/resources/enforcement.ts";
import { isStill, nameOf, signal } from "../process/processes.ts";
import { residentBytes, unreclaimableBytes } from "../usage/process-memory.ts";
import type { Guard, OnKills, Victim } from "./guard.ts";

/** Needs no rights, but sees an excess only after it has happened, and cannot limit CPU. */
export function createPollingGuard(
  { memoryBytes, pids, oomPolicy }: RunLimits,
  members: () => readonly ProcessStat[],
  onKills: OnKills,
): Guard {
  // A killed process takes a while to end, and must not be counted or killed again.
  let dying: readonly ProcessStat[] = [];

  function isDying({ pid, startTicks }: ProcessStat): boolean {
    return dying.some((each) => each.pid === pid && each.startTicks === startTicks);
  }

  /** Kills the largest processes until the rest fits, as the kernel would. */
  function killLargest(processes: readonly ProcessStat[], limitBytes: number): Reason | undefined {
    const reason = outOfMemory(limitBytes);
    const sized = processes.map((process) => ({ process, bytes: unreclaimableBytes([process]) }));
    let excess = sized.reduce((sum, { bytes }) => sum + bytes, 0) - limitBytes;
    const victims: Victim[] = [];
    dying = dying.filter(isStill);
    for (const { process, bytes } of sized.toSorted((left, right) => right.bytes - left.bytes)) {
      if (excess <= 0) break;
      excess -= bytes;
      const name = nameOf(process.pid);
      const answer = signal(process.pid, "SIGKILL");
      if (answer === "denied") return reason;
      if (answer === "sent" && name !== undefined) victims.push({ pid: process.pid, name });
      dying = [...dying, process];
    }
    return victims.length > 0 ? onKills({ reason, count: victims.length, victims }) : undefined;
  }

  return {
    create: () => [],
    check() {
      if ((memoryBytes ?? pids) === undefined) return undefined;
      const processes = members().filter((process) => !isDying(process));
      const threads = processes.reduce((sum, process) => sum + process.threads, 0);
      if (pids !== undefined && threads > pids) {
        const text = `Killed: too many processes and threads (${threads}, with pids = ${pids}).`;
        return { cause: "pids-limit", text };
      }
      // This figure is cheap and never too low. The exact one takes milliseconds.
      if (memoryBytes === undefined || residentBytes(processes).sum <= memoryBytes)
        return undefined;
      if (oomPolicy === "continue") return killLargest(processes, memoryBytes);
      return unreclaimableBytes(processes) > memoryBytes ? outOfMemory(memoryBytes) : undefined;
    },
    counters: () => ({}),
    remove: () => true,
  };
}
