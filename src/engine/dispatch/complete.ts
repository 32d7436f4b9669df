import type { TaskId } from "../../core/ids.ts";
import type { RunEnd } from "../../core/journal.ts";
import { neverStarted, type Command } from "../../core/register/commands.ts";
import { isClaimedBy, type Outcome } from "../../core/register/value.ts";
import { commandAfter, outcomeOf } from "../../core/retry.ts";
import { sleep } from "../../core/sleep.ts";
import { withAttemptEnd } from "../../core/task/late-outcome.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { ownState } from "../../core/task/state.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { canSettle, type Session } from "../base/session.ts";
import { decideAfterClaim } from "../consensus/after-claim.ts";
import type { ChangeResult, Decisions } from "../consensus/decisions.ts";
import { storeLateOutcome } from "../execution/late-outcome.ts";
import type { Runs } from "../execution/runs.ts";
import type { Members } from "../membership/members.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import type { Picker } from "./picker.ts";

interface CompleterDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly decisions: Decisions;
  readonly runs: Runs;
  readonly picker: Picker;
}

/** Turns ends of attempts into decided outcomes, and stores them before anybody is told. */
export interface Completer {
  /** The runner says that the attempt has ended. */
  ended(id: TaskId, attempt: number, end: RunEnd): void;
  /** The runner says that it never started and never will. */
  voided(id: TaskId, attempt: number, reason: string): void;
  /** The attempt was not started here, and is not going to be: another node may have it. */
  unstarted(id: TaskId, attempt: number): void;
  /** As `unstarted`, but another node could hardly start it now either: it waits for a while. */
  incomplete(id: TaskId, attempt: number): void;
  /** Has it decided that an attempt of the task is over, and what follows. */
  conclude(task: LiveTask, attempt: number, command: Command): void;
}

/** A keeper that can't be started is asked again after this. */
const voidedPauseMs = 1_000;
/** Files that no node could be asked for are looked for again after this, growing. */
const filesAgainMs = { first: 1_000, most: 30_000 };
/** An end that the voters can't decide about now is told again after this, growing. */
const tellAgainMs = { first: 500, most: 10_000 };
/** But after no more than this where they are there, and only wait for a lease to be over. */
const refusedAgainMs = 2_000;

export function createCompleter(deps: CompleterDeps): Completer {
  return {
    ended: (id, attempt, end) => ended(deps, id, attempt, end),
    voided(id, attempt, reason) {
      const { log, clock } = deps.ports;
      if (!canSettle(deps.session)) return;
      log.warn("an attempt could not be started", { task: id, attempt, reason });
      clock.after(voidedPauseMs, () => concludeVoided(deps, id, attempt));
    },
    unstarted: (id, attempt) => concludeVoided(deps, id, attempt),
    incomplete(id, attempt) {
      const pauseMs = Math.min(filesAgainMs.first * 2 ** (attempt - 1), filesAgainMs.most);
      concludeVoided(deps, id, attempt, deps.members.time() + pauseMs);
    },
    conclude: (task, attempt, command) => conclude(deps, task, attempt, command),
  };
}

function ended(deps: CompleterDeps, id: TaskId, attempt: number, end: RunEnd): void {
  const { ports, session, members } = deps;
  if (!canSettle(session)) return;
  const outcome = outcomeOf(end);
  const task = claimedHere(deps, id, attempt);
  if (task === undefined) return reportLateOutcome(deps, id, attempt, outcome);
  const { spec, value } = task.working.decided;
  const over = {
    n: attempt,
    endedBefore: value.ended ?? 0,
    outcome,
    stop: isStopping(task),
    onLost: spec.onLost,
    retry: spec.retry,
  };
  conclude(deps, task, attempt, commandAfter(over, members.time(), ports.random.float()));
}

/** With `notBefore` nobody claims it until then. */
function concludeVoided(
  deps: CompleterDeps,
  id: TaskId,
  attempt: number,
  notBefore?: number,
): void {
  if (!canSettle(deps.session)) return;
  const task = claimedHere(deps, id, attempt);
  // Given up meanwhile: there is nothing to settle, and its worker is free.
  if (task === undefined) return deps.runs.finish(id, attempt);
  const at = deps.ports.clock.now();
  const outcome = { kind: "stopped", at, reason: neverStarted } as const;
  const command: Command = isStopping(task)
    ? { kind: "finish", n: attempt, outcome }
    : { kind: "release", n: attempt, at, ...(notBefore === undefined ? {} : { notBefore }) };
  conclude(deps, task, attempt, command);
}

/** Decides, stores, and only then lets the keeper forget. */
function conclude(deps: CompleterDeps, task: LiveTask, attempt: number, command: Command): void {
  const { log, runner } = deps.ports;
  const { id } = task;
  const stored = decideEnd(deps, task, attempt, command);
  // It does not run any more, and the next claim for its worker goes to disk in the same batch.
  deps.runs.finish(id, attempt);
  deps.picker.pick();
  stored.then(
    (result) => {
      if (result === undefined) return;
      const isOurs = result.kind === "decided" && result.applied;
      if (!isOurs) return reportLateOutcome(deps, id, attempt, outcomeIn(command));
      runner.acknowledge(id, attempt);
      countEnd(deps, result.record);
      deps.picker.reconsider(id);
    },
    (error: unknown) => log.warn("an outcome waits for the store", { task: id, error }),
  );
}

/** Tries for ever: an end is never lost. Undefined where the engine has no more to do with it. */
async function decideEnd(
  deps: CompleterDeps,
  task: LiveTask,
  attempt: number,
  command: Command,
): Promise<ChangeResult | undefined> {
  const { ports, session } = deps;
  const journal = { kind: "delete", table: "journal", key: `${task.id}/${attempt}` } as const;
  const change = {
    command,
    amend: (record: TaskRecord) => withEnded(record, command),
    more: [journal],
  };
  const { boot } = session;
  for (let pauseMs = tellAgainMs.first; ; pauseMs = Math.min(pauseMs * 2, tellAgainMs.most)) {
    const result = await decideAfterClaim(deps, task, change);
    if (result.kind === "decided" || result.kind === "collected") return result;
    ports.log.debug("the end of an attempt waits for its voters", { task: task.id, attempt });
    const isRefused = result.kind === "refused";
    if (isRefused) await tellLoss(deps, task, attempt, command);
    await sleep(ports.clock, isRefused ? Math.min(pauseMs, refusedAgainMs) : pauseMs);
    if (!canSettle(session) || session.boot !== boot) return undefined;
    const now = claimedHere(deps, task.id, attempt);
    if (now === undefined) return { kind: "decided", applied: false, record: task.working };
    // Read anew after the store was away: the keeper was asked again, and this is told elsewhere.
    if (now !== task) return undefined;
  }
}

/** While voters wait for its lease, no node is to show the attempt as running. */
async function tellLoss(
  deps: CompleterDeps,
  task: LiveTask,
  attempt: number,
  command: Command,
): Promise<void> {
  if (claimedHere(deps, task.id, attempt) !== task) return;
  const next = withEnded(task.working, command);
  if (next !== task.working) await deps.replica.commit(task, next);
}

/**
 * The task was given up, followed by another attempt, or dropped: what it ended as is still told.
 */
function reportLateOutcome(
  deps: CompleterDeps,
  id: TaskId,
  attempt: number,
  outcome: Outcome | undefined,
): void {
  const { runs, picker } = deps;
  const { ports } = deps;
  runs.finish(id, attempt);
  picker.pick();
  storeLateOutcome(deps, id, attempt, outcome).then(
    () => ports.runner.acknowledge(id, attempt),
    () => ports.log.warn("an outcome waits for the store", { task: id, attempt }),
  );
}

function outcomeIn(command: Command): Outcome | undefined {
  return "outcome" in command ? command.outcome : undefined;
}

function claimedHere(deps: CompleterDeps, id: TaskId, attempt: number): LiveTask | undefined {
  const task = deps.replica.live(id);
  const value = task?.working.decided.value;
  return isClaimedBy(value, deps.options.nodeId) && value.n === attempt ? task : undefined;
}

function isStopping(task: LiveTask): boolean {
  const { value } = task.working.decided;
  return value.phase === "CLAIMED" && value.stop;
}

/** Keeps how an attempt ended that another one follows. */
function withEnded(record: TaskRecord, command: Command): TaskRecord {
  return command.kind === "retry" ? withAttemptEnd(record, command.n, command.outcome) : record;
}

function countEnd({ ports: { metrics, clock } }: CompleterDeps, record: TaskRecord): void {
  const { value } = record.decided;
  if (value.phase !== "CLOSED") return;
  metrics.count("tasks_ended_total", [ownState(record)]);
  metrics.observe("submit_to_end_seconds", (clock.now() - record.createdAt) / 1_000);
}
