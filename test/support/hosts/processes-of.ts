import { readdirSync, readlinkSync } from "node:fs";

/**
 * That of the real machine. The parent of a test and of a holder is always there, and pid 1 can be
 * unreadable even for root.
 */
const realNetwork = networkOf(process.ppid);

/**
 * Ends all that runs in a machine of the tests as a power cut would, but the process that holds its
 * namespaces.
 */
export function killAllOf(holder: number): void {
  for (let found = processesOf(holder); found.length > 0; found = processesOf(holder)) {
    for (const pid of found) kill(pid);
  }
}

export function processesOf(holder: number): readonly number[] {
  const network = networkOf(holder);
  // What runs on the real machine is none of the tests' business.
  if (network === undefined || realNetwork === undefined || network === realNetwork) return [];
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .map(Number)
    .filter((pid) => pid !== holder && networkOf(pid) === network);
}

/** Undefined for a process that has ended, zombies included. */
function networkOf(pid: number): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/ns/net`);
  } catch {
    return undefined;
  }
}

function kill(pid: number): void {
  try {
    process.kill(pid, "SIGKILL");
  } catch {
    // It has ended since it was looked for.
  }
}
