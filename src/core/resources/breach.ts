// The reasons of a task that has reached a limit, whoever enforced it.

import { bytesText } from "../bytes.ts";
import type { Reason } from "../causes.ts";

export function outOfMemory(limitBytes: number): Reason {
  const text = `Killed: out of memory (limit ${bytesText(limitBytes)}).`;
  return { cause: "out-of-memory", text };
}

/** The kernel counts its kills for a cgroup even if the shortage was further up. */
export function machineOutOfMemory(limitBytes: number): Reason {
  const text = `Killed: the node ran out of memory before the task reached its limit of ${bytesText(limitBytes)}.`;
  return { cause: "node-out-of-memory", text };
}

/** The line that tells the user of a kill which the rest of the task has survived. */
export function oomNotice(cause: Reason["cause"], limitBytes: number, victims: string): string {
  const limit = bytesText(limitBytes);
  return cause === "out-of-memory"
    ? `[blanket: killed ${victims}: out of memory (limit ${limit})]`
    : `[blanket: killed ${victims}: the node ran out of memory, below the task's limit of ${limit}]`;
}

/** For the reason of a run that went on after such kills. */
export function survivedKills(count: number): string {
  return `${count === 1 ? "1 process was" : `${count} processes were`} killed for lack of memory.`;
}

/** The status with which a shell passes on that its last command got SIGKILL. */
export const killedExitCode = 137;

export function pidsLimitReached(pids: number | undefined): Reason {
  const text = `The task reached its limit of processes and threads (pids = ${pids}).`;
  return { cause: "pids-limit", text };
}
