import { readFileSync, readlinkSync, statSync } from "node:fs";

import type { ProcessStat } from "../../contract/proc/stat.ts";
import { codeOf } from "../error-code.ts";
import { listProcesses } from "../process/processes.ts";

const discarded =
  "blanket: The keeper was killed and secrets can no longer be masked, so any further output is discarded.";

/**
 * A standby is a shell that holds the read ends of one pair of pipes, and sleeps until the keeper
 * is gone. It then copies the pipes to the logs until the task closes them, so the task neither
 * gets SIGPIPE nor blocks. Its descriptors:
 *
 * - 0: a pipe whose only writer is the keeper
 * - 3 and 4: the task's stdout and stderr. They are reopened by name to make reads block.
 * - 5: a note with the paths of the logs, which starts with `idleNote` while the pipes are unused
 *
 * A shell cannot mask secrets, and the keeper may have died holding the first half of one. So if
 * the note sets `masked`, the standby says so in both logs and discards the rest of the output.
 *
 * `cat` exits with 1 if it cannot write, and has consumed input by then, so the loop ends.
 */
const script = [
  "read _",
  ". /proc/self/fd/5",
  '[ "$out" ] || exit',
  `[ "$masked" ] && { for log in "$out" "$err"; do printf '\\n%s\\n' '${discarded}' >>"$log"; done`,
  "out=/dev/null err=/dev/null; }",
  "copy() { while command -p cat /proc/self/fd/$1; [ $? = 1 ]; do command -p sleep 1; done; }",
  'copy 3 >>"$out" & copy 4 >>"$err"',
  "wait",
].join("; ");

export const standbyName = "blanket-output";
export const standbyArgv = ["/bin/sh", "-c", script, standbyName] as const;

/** The shell exits before it parses the rest of the note. */
export const idleNote = "exit\n";

/** The note that makes a standby append to these two logs. */
export function standbyNote([out = "", err = ""]: readonly string[], isMasked: boolean): string {
  return `${isMasked ? "masked=1 " : ""}out=${quoted(out)} err=${quoted(err)}\n`;
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", String.raw`'\''`)}'`;
}

/** The standbys on this machine that have a task, and their children, by their note. */
export function findStandbys(): ReadonlyMap<string, readonly ProcessStat[]> {
  return Map.groupBy(listProcesses().processes, ({ pid }) => noteOf(pid));
}

/** Two paths of PATH_MAX, with every character escaped. */
const noteBytesMax = 33 * 1024;

function noteOf(pid: number): string {
  const path = `/proc/${pid}/fd/5`;
  let note = "";
  codeOf(() => {
    const isNote = readlinkSync(path).startsWith(`/memfd:${standbyName} `);
    if (isNote && statSync(path).size <= noteBytesMax) note = readFileSync(path, "utf8");
  });
  return note;
}
