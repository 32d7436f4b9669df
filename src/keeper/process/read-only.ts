// Modes do not stop root. Its commands get a mount namespace in which the data sets are read-only.

import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";

import { errorCode } from "../error-code.ts";

/** Exits with 125, as env(1) does for its own failures. `rbind` keeps the disks mounted below. */
const script = 'mount -n -o rbind,ro "$0" "$0" || exit 125; exec "$@"';
/** The keeper does nothing else meanwhile. */
const probeMsMax = 2_000;

let mayMount: boolean | undefined;

/**
 * The words to put before a command of root. Each program in them becomes the next, so the pid
 * stays. They are empty if the keeper may not mount, as in most containers.
 */
export function readOnlyPrefix(directory: string | undefined): readonly string[] {
  if (directory === undefined || process.geteuid?.() !== 0 || !existsSync(directory)) return [];
  // A slave sees the host's later mounts, and passes none of its own back.
  const prefix = ["unshare", "--mount", "--propagation=slave", "/bin/sh", "-c", script, directory];
  mayMount ??= probe([...prefix, "test", "!", "-w", directory]);
  return mayMount === true ? prefix : [];
}

/** Undefined if the machine was too busy to tell. */
function probe([program = "", ...words]: readonly string[]): boolean | undefined {
  const options = { env: { PATH: "/usr/bin:/bin" }, stdio: "ignore", timeout: probeMsMax } as const;
  const { status, error } = spawnSync(program, words, options);
  if (status !== null) return status === 0;
  return error && errorCode(error) === "ENOENT" ? false : undefined;
}
