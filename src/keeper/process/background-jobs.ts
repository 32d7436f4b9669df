import type { ProcessStat } from "../../contract/proc/stat.ts";
import type { Reason } from "../../core/causes.ts";
import { backgroundJobs, detachedJobs, programList } from "../../core/task/shell-verdict.ts";
import { nameOf } from "./processes.ts";

/** A process that outlived its command. */
export interface Leftover {
  readonly name: string;
  readonly isJob: boolean;
  /** It has a terminal of its own, as under tmux. */
  readonly isDetached: boolean;
}

/**
 * A daemon starts a session without a terminal, and a `sleep` is what remains of a loop that the
 * script has killed. Any other process may be work, so killing it must not go unnoticed.
 */
export function describeLeftover(
  { pid, session, terminal }: ProcessStat,
  commandSession: number | undefined,
): Leftover | undefined {
  const name = nameOf(pid);
  if (name === undefined) return undefined;
  const isDetached = session !== commandSession && terminal !== 0;
  const isJob = isDetached || (session === commandSession && name !== "sleep");
  return { name, isJob, isDetached };
}

/** Why the attempt fails. Undefined if only daemons were killed. */
export function killedJobs(killed: readonly Leftover[]): Reason | undefined {
  const names = killed.flatMap(({ name, isJob }) => (isJob ? name : []));
  if (names.length === 0) return undefined;
  return killed.some(({ isDetached }) => isDetached) ? detachedJobs(names) : backgroundJobs(names);
}

export function leftoverText(killed: readonly Leftover[]): string {
  const count = killed.length === 1 ? "1 process" : `${killed.length} processes`;
  const programs = programList(killed.map(({ name }) => name));
  return `Killed ${count} that the command left running (${programs}).`;
}
