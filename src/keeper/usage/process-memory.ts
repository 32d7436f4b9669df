import type { ProcessStat } from "../../contract/proc/stat.ts";
import { readProc } from "../process/processes.ts";

export interface Resident {
  /** Counts a page once for each process that shares it. */
  readonly sum: number;
  /** The most that one of the processes has ever had. */
  readonly highest: number;
}

/** Reads counters, so the cost does not depend on the size of the processes. */
export function residentBytes(processes: readonly Pick<ProcessStat, "pid">[]): Resident {
  let sum = 0;
  let highest = 0;
  for (const { pid } of processes) {
    const status = readProc(`/proc/${pid}/status`) ?? "";
    sum += bytesOf(status, "VmRSS") ?? 0;
    highest = Math.max(highest, bytesOf(status, "VmHWM") ?? 0);
  }
  return { sum, highest };
}

export function ownAnonymousBytes(): number {
  return bytesOf(readProc("/proc/self/status") ?? "", "RssAnon") ?? 0;
}

/** Resident memory, with each shared page divided among its users. Walks the page tables. */
export function proportionalBytes(processes: readonly ProcessStat[]): number {
  return sumOf(processes, (rollup) => bytesOf(rollup, "Pss"));
}

/** The same without mapped files, which a cgroup would evict instead of killing the task. */
export function unreclaimableBytes(processes: readonly ProcessStat[]): number {
  return sumOf(processes, (rollup) => {
    const all = bytesOf(rollup, "Pss");
    return all === undefined ? undefined : all - (bytesOf(rollup, "Pss_File") ?? 0);
  });
}

/** The rollup of a process that is not dumpable cannot be read, so all of its pages count. */
function sumOf(
  processes: readonly ProcessStat[],
  read: (rollup: string) => number | undefined,
): number {
  let sum = 0;
  for (const process of processes) {
    const bytes = read(readProc(`/proc/${process.pid}/smaps_rollup`) ?? "");
    sum += bytes ?? residentBytes([process]).sum;
  }
  return sum;
}

function bytesOf(text: string, name: string): number | undefined {
  const at = text.indexOf(`\n${name}:`);
  if (at < 0) return undefined;
  const start = at + name.length + 2;
  return Number.parseInt(text.slice(start, start + 32), 10) * 1_024;
}
