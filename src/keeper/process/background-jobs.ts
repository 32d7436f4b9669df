import type { ProcessStat } from "../../contract/proc/stat.ts";
import type { Reason } from "../../core/causes.ts";
import { limits } from "../../core/limits.ts";
import { backgroundJobs } from "../../core/task/shell-verdict.ts";
import { nameOf, readProc } from "./processes.ts";

/** A process that outlived its command. */
export interface Leftover {
  readonly name: string;
  readonly isJob: boolean;
}

/** SIGINT and SIGQUIT. The masks in `/proc` begin with signal 1. */
const jobSignals = 0b110;

/**
 * A shell makes its background jobs ignore both signals. A daemon leaves the command's group, and
 * a `sleep` is what remains of a loop that the script has killed.
 */
export function describeLeftover(
  { pid, group }: ProcessStat,
  ownGroup: number,
): Leftover | undefined {
  const name = nameOf(pid);
  if (name === undefined) return undefined;
  const ignored = /^SigIgn:\s*\w*(\w)$/m.exec(readProc(`/proc/${pid}/status`) ?? "")?.[1] ?? "0";
  const isStartedAsJob = (Number.parseInt(ignored, 16) & jobSignals) === jobSignals;
  return { name, isJob: isStartedAsJob && group === ownGroup && name !== "sleep" };
}

/** Why the attempt fails. Undefined if only daemons were killed. */
export function killedJobs(killed: readonly Leftover[]): Reason | undefined {
  const names = killed.flatMap(({ name, isJob }) => (isJob ? name : []));
  return names.length === 0 ? undefined : backgroundJobs(names);
}

export function leftoverText(killed: readonly Leftover[]): string {
  const count = killed.length === 1 ? "1 process" : `${killed.length} processes`;
  const names = new Set(killed.map(({ name }) => name));
  const programs = [...names].slice(0, limits.leftoverNamesMax).join(", ");
  return `Killed ${count} that the command left running (${programs}).`;
}
