import { type JobStatus, nextJob } from "../../core/driver/job.ts";
import type { TaskId } from "../../core/ids.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Replica } from "../replica/replica.ts";
import type { Runs } from "./runs.ts";

interface RecordJobDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
  readonly runs: Runs;
}

/** Puts a driver's status for an attempt into the task's record, so that every node shows it. */
export function recordJob(
  { ports, replica, runs }: RecordJobDeps,
  id: TaskId,
  attempt: number,
  reported: JobStatus,
): void {
  const task = replica.live(id);
  if (task === undefined || !runs.has(id, attempt)) return;
  const { working } = task;
  const status = runs.mask(id, reported.status);
  const job = nextJob(working.job, attempt, { ...reported, status });
  if (job === undefined) return;
  replica
    .commit(task, { ...working, job })
    .catch((error: unknown) => ports.log.warn("could not store a job status", { task: id, error }));
}

/** Call this before a start is recorded. The status that the job had in its queue is now false. */
export function clearQueuedStatus(deps: RecordJobDeps, id: TaskId, attempt: number): void {
  const { job, started } = deps.replica.live(id)?.working ?? {};
  if (job?.attempt !== attempt || started?.[attempt] !== undefined) return;
  recordJob(deps, id, attempt, { id: job.id, status: "" });
}
