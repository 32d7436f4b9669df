import { BlanketError } from "../../core/errors.ts";
import type { RunEnd } from "../../core/journal.ts";
import { outcomeOf } from "../../core/retry.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { ownState } from "../../core/task/state.ts";
import type { ToldEnd } from "../../ports/control/external-workers.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { assertReady, type Session } from "../base/session.ts";
import { notYours } from "../execution/external-attempt.ts";
import { noPid, type ExternalRun } from "../execution/external-run.ts";
import type { ExternalRuns } from "../execution/external-runs.ts";
import { storeLateOutcome } from "../execution/late-outcome.ts";
import type { UnrecordedAttempts } from "../execution/unrecorded-attempts.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import type { Lookup } from "../replication/lookup.ts";

interface FinishExternalDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly external: ExternalRuns;
  readonly unrecorded: UnrecordedAttempts;
  readonly lookup: Lookup;
}

/** How long the end of an attempt may wait for its voters before its worker is to say it again. */
const settleMsMax = 10_000;

/**
 * Takes the word of an external worker that an attempt is over, and answers once it is on disk.
 * Where the worker was silent for too long, and its task counts as lost, it is taken all the same.
 *
 * @throws TRANSITION_ILLEGAL for an attempt that was not begun, or that others have followed
 * @throws TASK_UNDECIDED, STORE_UNAVAILABLE
 */
export async function finishTask(
  deps: FinishExternalDeps,
  idOrPrefix: string,
  attempt: number,
  told: ToldEnd,
): Promise<TaskRecord> {
  const { external } = deps;
  const record = await deps.lookup.record(idOrPrefix);
  const { id } = record;
  const run = external.find(id, attempt);
  if (run !== undefined) external.heard(run);
  assertReady(deps);
  const end = endOf(deps, told);
  if (run !== undefined) {
    if (run.stand().kind === "offered") throw notBegun(run);
    run.end(end);
  } else if (isLostHere(deps, record, attempt)) {
    await storeLateOutcome(deps, id, attempt, outcomeOf(end));
  } else if (!external.has(id, attempt) && !hasFinished(record, attempt)) {
    throw notYours(deps, record, attempt);
  }
  return settled(deps, record, attempt);
}

function notBegun({ id, attempt }: ExternalRun): BlanketError {
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `${id} was not begun; say PUT /task/${id}/run before working on it.`,
    { id, attempt },
  );
}

function endOf({ ports }: FinishExternalDeps, { exitCode, note }: ToldEnd): RunEnd {
  return {
    cause: "exited",
    at: ports.clock.now(),
    ...(exitCode === undefined ? {} : { exitCode }),
    ...(note === undefined ? {} : { reason: note }),
  };
}

/** Whether a worker outside of this node has begun the attempt and nobody knows how it ended. */
function isLostHere({ options }: FinishExternalDeps, record: TaskRecord, attempt: number): boolean {
  const { value } = record.decided;
  const { node, pid } = record.started[attempt] ?? {};
  const state = ownState(record);
  const isLost = value.n === attempt && (state === "LOST" || state === "SKIPPED");
  return isLost && node === options.nodeId && pid === noPid;
}

/** Whether the word of its worker was taken before: the answer may have been lost. */
function hasFinished({ decided: { value }, ended, late }: TaskRecord, attempt: number): boolean {
  const last = value.phase === "CLOSED" && value.n === attempt ? value.outcome : undefined;
  const kind = (late[attempt] ?? ended[attempt] ?? last)?.kind;
  return kind === "success" || kind === "error";
}

/** The record once it is on disk that the attempt is over. @throws TASK_UNDECIDED */
function settled(
  { replica, ports }: FinishExternalDeps,
  { id }: TaskRecord,
  attempt: number,
): Promise<TaskRecord> {
  return new Promise((resolve, reject) => {
    const look = (record: TaskRecord): void => {
      const { value } = record.decided;
      if (value.phase === "CLAIMED" && value.n === attempt && !record.removed) return;
      stop();
      resolve(record);
    };
    const stopWatching = replica.watch(id, look);
    const cancel = ports.clock.after(settleMsMax, () => {
      stop();
      reject(undecided(id));
    });
    const stop = (): void => {
      stopWatching();
      cancel();
    };
    replica.fetch(id).then((record) => record !== undefined && look(record), reject);
  });
}

function undecided(id: string): BlanketError {
  return new BlanketError(
    "TASK_UNDECIDED",
    `the end of ${id} is not stored yet; say it again in a moment.`,
    { id },
  );
}
