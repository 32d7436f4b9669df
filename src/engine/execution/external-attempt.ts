import { BlanketError } from "../../core/errors.ts";
import type { TaskRecord } from "../../core/task/record.ts";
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
 * The attempt that a worker outside of this node has, and which now has called about it.
 * @throws TRANSITION_ILLEGAL
 */
export function heardOf(
  deps: ExternalAttemptDeps,
  record: TaskRecord,
  attempt: number,
): ExternalRun {
  const run = deps.external.find(record.id, attempt);
  if (run === undefined) throw notYours(deps, record, attempt);
  deps.external.heard(run);
  return run;
}

/** @throws TRANSITION_ILLEGAL where the worker is to stop working on it */
export function refuseEnding({ id, attempt, stand }: ExternalRun): void {
  const now = stand();
  if (now.kind !== "ending") return;
  const why = now.cause === "stopped" ? "was cancelled" : "has run out of its time";
  throw new BlanketError(
    "TRANSITION_ILLEGAL",
    `${id} ${why}; stop working on it, and say so with PUT /task/${id}/finish.`,
    { id, attempt },
  );
}

/** Says who has the task now, if this node knows. */
export function notYours(
  { members, unrecorded }: Pick<ExternalAttemptDeps, "members" | "unrecorded">,
  record: TaskRecord,
  attempt: number,
): BlanketError {
  const { id, started } = record;
  if (unrecorded.has(id)) {
    const sentence = `who has ${id} is not known yet, after a start of this node; go on, and say it again.`;
    return new BlanketError("TASK_UNDECIDED", sentence, { id, attempt });
  }
  const { value } = record.decided;
  const state = ownState(record);
  const node = value.phase === "CLAIMED" ? members.nameOf(value.owner) : null;
  const worker = node === null ? null : (started[value.n]?.worker ?? null);
  const holder = worker === null ? node : `the worker ${worker} of ${node}`;
  const now = holder === null ? `the task is ${state}` : `${holder} has attempt ${value.n}`;
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `attempt ${attempt} of ${id} is not yours: ${now}; stop working on it.`,
    { id, state, attempt: value.n, node, worker },
  );
}
