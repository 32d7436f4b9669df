import { BlanketError } from "../../core/errors.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { RunEnd } from "../../core/store/journal.ts";
import { outcomeOf } from "../../core/task/retry.ts";
import { ownState } from "../../core/task/state.ts";
import type { ReportedOutcome } from "../../ports/control/external-workers.ts";
import { assertReady, type Session } from "../base/session.ts";
import type { CollectDeps } from "../execution/collect-outputs.ts";
import { attemptNotOwned } from "../execution/external-attempt.ts";
import { noPid, type ExternalRun } from "../execution/external-run.ts";
import type { ExternalRuns } from "../execution/external-runs.ts";
import { collectLate, storeLateOutcome } from "../execution/late-outcome.ts";
import type { UnrecordedAttempts } from "../execution/unrecorded-attempts.ts";
import type { Replica } from "../replica/replica.ts";
import type { Lookup } from "../replication/lookup.ts";

export interface FinishExternalDeps extends CollectDeps {
  readonly session: Session;
  readonly replica: Replica;
  readonly external: ExternalRuns;
  readonly unrecorded: UnrecordedAttempts;
  readonly lookup: Lookup;
}

/** How long to wait for the voters to decide an outcome before the worker is asked to resend it. */
const storeWaitMsMax = 10_000;

/**
 * Records the outcome that an external worker reports, and resolves once it is on disk. If the task
 * was given up as lost because the worker was silent for too long, it is stored as a late outcome.
 * @throws TRANSITION_ILLEGAL if the attempt was never started or a later one has replaced it
 * @throws TASK_UNDECIDED, STORE_UNAVAILABLE
 */
export async function finishTask(
  deps: FinishExternalDeps,
  idOrPrefix: string,
  attempt: number,
  report: ReportedOutcome,
): Promise<TaskRecord> {
  const { external } = deps;
  const record = await deps.lookup.record(idOrPrefix);
  const { id } = record;
  const run = external.find(id, attempt);
  if (run !== undefined) external.heartbeat(run);
  assertReady(deps);
  const end = endOf(deps, report);
  if (run !== undefined) {
    if (run.status().kind === "offered") throw notStarted(run);
    run.end(end);
  } else if (isLostHere(deps, record, attempt)) {
    await storeLateOutcome(deps, id, attempt, await collectLate(deps, id, attempt, outcomeOf(end)));
  } else if (!external.has(id, attempt) && !hasFinished(record, attempt)) {
    throw attemptNotOwned(deps, record, attempt);
  }
  return waitUntilStored(deps, record, attempt);
}

function notStarted({ id, attempt }: ExternalRun): BlanketError {
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `${id} has not been started; send PUT /task/${id}/run before working on it.`,
    { id, attempt },
  );
}

function endOf({ ports }: FinishExternalDeps, { exitCode, note }: ReportedOutcome): RunEnd {
  return {
    cause: "exited",
    at: ports.clock.now(),
    ...(exitCode === undefined ? {} : { exitCode }),
    ...(note === undefined ? {} : { reason: note }),
  };
}

/** Whether one of this node's external workers started the attempt, which was then given up. */
function isLostHere({ options }: FinishExternalDeps, record: TaskRecord, attempt: number): boolean {
  const { value } = record.decided;
  const { node, pid } = record.started[attempt] ?? {};
  const state = ownState(record);
  const isLost = value.n === attempt && (state === "LOST" || state === "SKIPPED");
  return isLost && node === options.nodeId && pid === noPid;
}

/** Whether the worker's report is already stored. It may resend one if the response was lost. */
function hasFinished({ decided: { value }, ended, late }: TaskRecord, attempt: number): boolean {
  const last = value.phase === "CLOSED" && value.n === attempt ? value.outcome : undefined;
  const kind = (late[attempt] ?? ended[attempt] ?? last)?.kind;
  return kind === "success" || kind === "error";
}

/** Resolves with the record once the attempt's end is on disk. @throws TASK_UNDECIDED */
function waitUntilStored(
  { replica, ports }: FinishExternalDeps,
  { id }: TaskRecord,
  attempt: number,
): Promise<TaskRecord> {
  return new Promise((resolve, reject) => {
    const check = (record: TaskRecord): void => {
      const { value } = record.decided;
      if (value.phase === "CLAIMED" && value.n === attempt && !record.removed) return;
      stop();
      resolve(record);
    };
    const stopWatching = replica.watch(id, check);
    const cancel = ports.clock.after(storeWaitMsMax, () => {
      stop();
      reject(undecided(id));
    });
    const stop = (): void => {
      stopWatching();
      cancel();
    };
    replica.fetch(id).then((record) => record !== undefined && check(record), reject);
  });
}

function undecided(id: string): BlanketError {
  return new BlanketError(
    "TASK_UNDECIDED",
    `the outcome of ${id} is not stored yet; send it again in a moment.`,
    { id },
  );
}
