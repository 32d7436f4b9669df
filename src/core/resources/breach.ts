// The reasons of a task that has reached a limit, whoever enforced it.

import { bytesText } from "../bytes.ts";
import type { Reason } from "../task/causes.ts";

export function outOfMemory(limitBytes: number): Reason {
  const text = `Killed: out of memory (limit ${bytesText(limitBytes)}).`;
  return { cause: "out-of-memory", text };
}

/** The kernel counts its kills for a cgroup even if the shortage was further up. */
export function machineOutOfMemory(limitBytes: number): Reason {
  const text = `Killed: the node ran out of memory before the task reached its limit of ${bytesText(limitBytes)}.`;
  return { cause: "node-out-of-memory", text };
}

export function pidsLimitReached(pids: number | undefined): Reason {
  const text = `The task reached its limit of processes and threads (pids = ${pids}).`;
  return { cause: "pids-limit", text };
}
