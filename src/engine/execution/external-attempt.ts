import { BlanketError } from "../../core/errors.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { ownState } from "../../core/task/state.ts";
import type { Members } from "../membership/members.ts";
import type { ExternalRun } from "./external-run.ts";
import type { ExternalRuns } from "./external-runs.ts";
import type { UnrecordedAttempts } from "./unrecorded-attempts.ts";

interface ExternalAttemptDeps {
  readonly members: Members;
  readonly external: ExternalRuns;
  readonly unrecorded: UnrecordedAttempts;
}

/**
 * Returns the attempt that an external worker is calling about, and counts the call as a heartbeat.
 * @throws TRANSITION_ILLEGAL
 */
export function recordHeartbeat(
  deps: ExternalAttemptDeps,
  record: TaskRecord,
  attempt: number,
): ExternalRun {
  const run = deps.external.find(record.id, attempt);
  if (run === undefined) throw attemptNotOwned(deps, record, attempt);
  deps.external.heartbeat(run);
  return run;
}

/** @throws TRANSITION_ILLEGAL if the attempt was cancelled or has timed out */
export function refuseEnding(run: ExternalRun): void {
  const { id, attempt } = run;
  const status = run.status();
  if (status.kind !== "ending") return;
  const why = status.cause === "stopped" ? "was cancelled" : "timed out";
  throw new BlanketError(
    "TRANSITION_ILLEGAL",
    `${id} ${why}; stop working on it and confirm with PUT /task/${id}/finish.`,
    { id, attempt },
  );
}

/** The error for a worker that does not own the attempt. It names the current owner, if known. */
export function attemptNotOwned(
  { members, unrecorded }: Pick<ExternalAttemptDeps, "members" | "unrecorded">,
  record: TaskRecord,
  attempt: number,
): BlanketError {
  const { id, started } = record;
  if (unrecorded.has(id)) {
    const message =
      `this node has just started and does not know the owner of ${id} yet; ` +
      "keep working and retry.";
    return new BlanketError("TASK_UNDECIDED", message, { id, attempt });
  }
  const { value } = record.decided;
  const state = ownState(record);
  const node = value.phase === "CLAIMED" ? members.nameOf(value.owner) : null;
  const worker = node === null ? null : (started[value.n]?.worker ?? null);
  const holder = worker === null ? node : `worker ${worker} on ${node}`;
  const current = holder === null ? `the task is ${state}` : `${holder} has attempt ${value.n}`;
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `attempt ${attempt} of ${id} is not assigned to this worker: ${current}; stop working on it.`,
    { id, state, attempt: value.n, node, worker },
  );
}
