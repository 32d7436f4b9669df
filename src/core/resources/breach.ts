// The reasons of a task that has reached a limit, whoever enforced it.

import { bytesText } from "../bytes.ts";

export function outOfMemory(limitBytes: number): string {
  return `Killed: out of memory (limit ${bytesText(limitBytes)}).`;
}

/** The kernel counts its kills for a cgroup even if the shortage was further up. */
export function machineOutOfMemory(limitBytes: number): string {
  return `Killed: the node ran out of memory before the task reached its limit of ${bytesText(limitBytes)}.`;
}

export function pidsLimitReached(pids: number | undefined): string {
  return `The task reached its limit of processes and threads (pids = ${pids}).`;
}

/** Whether the reason is that of a task that exceeded its own memory limit, also under Slurm. */
export function isOutOfMemory(reason = ""): boolean {
  return /out of memory \(limit|ended as OUT_OF_MEMORY/.test(reason);
}
