import { sameData } from "../compare.ts";
import { limits } from "../limits.ts";

/** A driver's name for an attempt, and its own words for what the attempt is waiting for. */
export interface JobStatus {
  /** Such as a Slurm job id. Empty if there is none yet. */
  readonly id: string;
  /** A phrase such as `Slurm job 12 is pending: Resources`. Empty if there is nothing to say. */
  readonly status: string;
  /** As a batch system last listed it: `queued`, `stalled`, `running` or `suspended`. */
  readonly state?: string;
  /** The wall time that a batch system has granted. 0 is none, and absent is unknown. */
  readonly wallSeconds?: number;
}

/**
 * The status in a task's record. The later of two wins. That depends on the field names:
 * `compareData` compares fields in alphabetical order.
 */
export interface Job extends JobStatus {
  readonly attempt: number;
  /** Increases with each change. */
  readonly change: number;
}

/** Returns undefined if the record already says the same, or is about a later attempt. */
export function nextJob(
  before: Job | undefined,
  attempt: number,
  reported: JobStatus,
): Job | undefined {
  // A driver that cannot look the job up now must not erase what users know about it.
  const known = before?.attempt === attempt ? before : undefined;
  const id = (reported.id || (known?.id ?? "")).slice(0, limits.jobIdCharactersMax).toWellFormed();
  const status = reported.status.slice(0, limits.jobStatusCharactersMax).toWellFormed();
  if (before !== undefined && before.attempt > attempt) return undefined;
  const { state, wallSeconds = known?.wallSeconds } = reported;
  const details = { ...(state && { state }), ...(wallSeconds !== undefined && { wallSeconds }) };
  const next = { attempt, change: before?.change ?? 0, id, status, ...details };
  return sameData(before, next) ? undefined : { ...next, change: next.change + 1 };
}

/** The status of the attempt that is claimed now. After its end, only the outcome is true. */
export function jobStatusOf(
  job: Job | undefined,
  { phase, n }: { readonly phase: string; readonly n: number },
): string {
  return phase === "CLAIMED" && job?.attempt === n ? job.status : "";
}
