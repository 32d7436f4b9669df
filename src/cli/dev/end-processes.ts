import { readdirSync, readFileSync } from "node:fs";

import { until } from "../../client/retry.ts";
import { orUndefined } from "../../core/errors.ts";

/**
 * Kills the keepers and tasks left by nodes whose data is under `directory`. Resolves when they
 * have all exited.
 */
export async function endProcesses(directory: string): Promise<void> {
  await until(() => {
    const left = readdirSync("/proc").filter((name) => belongsTo(directory, name));
    for (const pid of left) kill(Number(pid));
    return left.length === 0;
  });
}

/**
 * Nodes and tasks have a BLANKET_ variable that names the directory. A keeper gets it as an
 * argument instead. An unrelated process that only reads a file there matches neither test.
 */
function belongsTo(directory: string, pid: string): boolean {
  if (!/^\d+$/.test(pid) || Number(pid) === process.pid) return false;
  const variables = read(pid, "environ").split("\0");
  if (variables.some((each) => each.startsWith("BLANKET_") && each.includes(`=${directory}/`))) {
    return true;
  }
  const words = read(pid, "cmdline").split("\0");
  return words.includes("--connected") && words.some((word) => word.startsWith(`${directory}/`));
}

/** Returns "" if the process has exited or belongs to another user. */
function read(pid: string, file: "environ" | "cmdline"): string {
  return orUndefined(() => readFileSync(`/proc/${pid}/${file}`, "utf8")) ?? "";
}

function kill(pid: number): void {
  try {
    process.kill(pid, "SIGKILL");
  } catch {
    // The process has already exited.
  }
}
