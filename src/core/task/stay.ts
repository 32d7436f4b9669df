// Which tasks stay until someone removes them. @see docs/monitoring.md#retention

import { untilRemovedMs } from "../spec/retention.ts";
import type { TaskSpec } from "../spec/spec.ts";

/** The facts about a submission that decide whether its task stays. */
type Origin = Pick<
  TaskSpec,
  "submittedBy" | "environment" | "labels" | "schedule" | "isFromRun" | "retention"
>;

/** Whether a task without a period of its own stays. */
export function stays(origin: Origin): boolean {
  return isStaying(origin) || !(isUnattended(origin) || isTakenByCaller(origin));
}

/**
 * Whether it comes from a schedule, a webhook, a queue or the node, or from a task of those. No
 * token's name has a space. A person's retry makes it theirs.
 */
export function isUnattended(origin: Origin): boolean {
  const { schedule, isFromRun, submittedBy } = origin;
  if (isStaying(origin)) return false;
  if (schedule !== undefined || isFromRun) return true;
  return /^(?:hook|queue|channel|allocation) /.test(submittedBy);
}

/** A Python call that is not detached, or a job of Snakemake. See docs/protocol.md#python-calls. */
function isTakenByCaller({ environment, labels }: Origin): boolean {
  if (Object.hasOwn(environment, "PICKLED_CALL"))
    return !Object.hasOwn(environment, "PICKLED_DETACHED");
  return /^[0-9a-f]{32}$/.test(labels?.["snakemake"] ?? "");
}

/**
 * Makes a task stay after each outcome for which nobody has set a period. An archived task is not
 * lost, so it moves to the archive after the default period.
 */
export function staying(spec: TaskSpec): TaskSpec {
  if (spec.retention?.keep === "archive") return spec;
  const retention = { successMs: untilRemovedMs, errorMs: untilRemovedMs, ...spec.retention };
  return { ...spec, retention };
}

/** Whether `staying` has given the task a period. */
export function isStaying({ retention }: Origin): boolean {
  return retention?.successMs === untilRemovedMs || retention?.errorMs === untilRemovedMs;
}

/**
 * A retry stays, because no program waits for its result. The exceptions are the retry of a
 * schedule's run, which is one of its runs, and that of a cleanup, which goes with its task.
 */
export function withStayOfRetry(original: TaskSpec, isFromRun: boolean): TaskSpec {
  if (original.schedule !== undefined || original.cleanupOf !== undefined) return original;
  if (isFromRun) return isStaying(original) ? original : { ...original, isFromRun };
  const { isFromRun: _isFromRun, ...spec } = original;
  return staying(spec);
}
