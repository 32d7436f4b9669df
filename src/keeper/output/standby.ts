import { closeSync, openSync, readlinkSync, readSync } from "node:fs";

import type { ProcessStat } from "../../contract/proc/stat.ts";
import { codeOf } from "../error-code.ts";
import { listProcesses } from "../process/processes.ts";

const takenOver = "blanket: The keeper was killed, so a little output may be missing here.";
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
 * A shell cannot mask. If the note sets `masked`, it also has the values, and the command of a
 * program that masks them. Only if that fails is the rest of the output discarded.
 *
 * `cat` exits with 1 if it cannot write, and has consumed input by then, so the loop ends.
 */
const script = [
  "read _",
  ". /proc/self/fd/5",
  '[ "$out" ] || exit',
  "copy() { while command -p cat /proc/self/fd/$1; [ $? = 1 ]; do command -p sleep 1; done; }",
  `say() { printf '\\n%s\\n' "$1"; }`,
  `mask() { pipe=$1; shift; LD_LIBRARY_PATH=$libraries "$@" </proc/self/fd/$pipe && return`,
  `say '${discarded}'; copy $pipe >/dev/null; }`,
  `[ "$masked" ] && { say '${takenOver}' >>"$err"`,
  'mask 3 "$@" >>"$out" & mask 4 "$@" >>"$err"; wait; exit; }',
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

const maskingStart = "set -- ";

/**
 * The rest of a note that sets `masked`. A note is only ever in memory. The shell returns before it
 * parses the values.
 */
export function maskingNote(values: readonly string[]): string {
  const { execPath, execArgv, argv, env } = process;
  const command = [execPath, ...execArgv, argv[1] ?? "", "--standby"].map(quoted).join(" ");
  const libraries = quoted(env["LD_LIBRARY_PATH"] ?? "");
  return `${maskingStart}${command}\nlibraries=${libraries}\nreturn\n${JSON.stringify(values)}`;
}

export function valuesInNote(note: string): readonly string[] {
  return JSON.parse(note.slice(note.lastIndexOf("\n"))) as string[];
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", String.raw`'\''`)}'`;
}

/** The standbys on this machine that have a task, and their children, by their `standbyNote`. */
export function findStandbys(): ReadonlyMap<string, readonly ProcessStat[]> {
  return Map.groupBy(listProcesses().processes, ({ pid }) => noteOf(pid));
}

/** Two paths of PATH_MAX, with every character escaped. */
const noteBytesMax = 33 * 1024;

function noteOf(pid: number): string {
  const path = `/proc/${pid}/fd/5`;
  let note = "";
  codeOf(() => {
    if (!readlinkSync(path).startsWith(`/memfd:${standbyName} `)) return;
    const start = Buffer.allocUnsafe(noteBytesMax);
    const file = openSync(path, "r");
    try {
      note = start.toString("utf8", 0, readSync(file, start));
    } finally {
      closeSync(file);
    }
  });
  const end = note.indexOf(`\n${maskingStart}`);
  return end < 0 ? note : note.slice(0, end + 1);
}
