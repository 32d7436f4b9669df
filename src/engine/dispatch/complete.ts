import { backoffMs } from "../../core/backoff.ts";
import type { Reason } from "../../core/causes.ts";
import { isDiskShort } from "../../core/health/disk.ts";
import type { TaskId } from "../../core/ids.ts";
import { interrupted } from "../../core/membership/temporary.ts";
import { savesPaths, withNote } from "../../core/output/checkpoint-paths.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { neverStarted, type Command } from "../../core/register/commands.ts";
import { isClaimedBy, isStopping, type Outcome } from "../../core/register/value.ts";
import { sleep } from "../../core/sleep.ts";
import { itemCodes } from "../../core/spec/pack.ts";
import { attemptKey, type RunEnd } from "../../core/store/journal.ts";
import { mayBeEmpty } from "../../core/task/empty.ts";
import { withAttemptEnd } from "../../core/task/late-outcome.ts";
import { triesUsed, withPreemption } from "../../core/task/preemption.ts";
import { commandAfter, growsMemory, outcomeOf } from "../../core/task/retry.ts";
import { ownState } from "../../core/task/state.ts";
import { canSettle, type Session } from "../base/session.ts";
import { decideAfterClaim } from "../consensus/after-claim.ts";
import type { ChangeResult, Decisions } from "../consensus/decisions.ts";
import type { Drivers } from "../drivers/drivers.ts";
import { type CollectDeps, hasAnythingToCollect } from "../execution/collect-outputs.ts";
import { collectAttempt } from "../execution/collect-pack.ts";
import { collectLate, storeLateOutcome } from "../execution/late-outcome.ts";
import type { Runs } from "../execution/runs.ts";
import { savePaths } from "../execution/save-paths.ts";
import type { Health } from "../health/health.ts";
import { noteUnprepared } from "../health/left-to-others.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import type { ClaimAhead } from "./claim-ahead.ts";
import { growMemory } from "./grow-memory.ts";
import type { Picker } from "./picker.ts";

interface CompleterDeps extends CollectDeps {
  readonly session: Session;
  readonly replica: Replica;
  readonly decisions: Decisions;
  readonly drivers: Drivers;
  readonly runs: Runs;
  readonly health: Health;
  readonly claimAhead: ClaimAhead;
  readonly picker: Picker;
}

/** Has the voters decide each attempt's outcome, and stores it before reporting it. */
export interface Completer {
  /** The runner reports that the attempt has ended. */
  ended(id: TaskId, attempt: number, end: RunEnd): void;
  /** The attempt succeeds without running, and so without outputs. */
  skipped(id: TaskId, attempt: number, reason: string): void;
  /** The runner reports that the attempt never started and never will. */
  voided(id: TaskId, attempt: number, reason: string): void;
  /**
   * This node did not start the attempt and will not. Releases the task for any node to claim. With
   * `why`, it first notes in the record that this node leaves the task to others.
   */
  unstarted(id: TaskId, attempt: number, why?: Reason): void;
  /** Like `unstarted`, but delays the next claim, because no node could fetch the files now. */
  incomplete(id: TaskId, attempt: number): void;
  /**
   * Decides `command`, which ends the attempt. The keeper may forget the attempt only after the
   * decision is stored.
   */
  conclude(task: LiveTask, attempt: number, command: Command): void;
}

/** The delay before a task is released again if the keeper could not be started. */
const voidedDelayMs = 1_000;
/** Backoff for a task whose files could not be fetched from any node. */
const filesBackoffMs = { first: 1_000, max: 30_000 };
/** Backoff for an outcome that the voters cannot decide now. */
const outcomeBackoffMs = { first: 500, max: 10_000 };
/** A shorter maximum, used if the voters are reachable and only wait for a lease to expire. */
const refusedBackoffMsMax = 2_000;

/** The attempt of each task whose collection has begun. The runner may report an end twice. */
type Collected = WeakMap<LiveTask, number>;

export function createCompleter(deps: CompleterDeps): Completer {
  const collected: Collected = new WeakMap();
  return {
    ended: (id, attempt, end) => ended(deps, collected, id, attempt, outcomeOf(end)),
    skipped(id, attempt, reason) {
      if (!canSettle(deps.session)) return;
      const at = deps.ports.clock.now();
      const outcome = { kind: "success", at, reason, cause: "already-exists" } as const;
      const task = claimedHere(deps, id, attempt);
      if (task === undefined) reportLateOutcome(deps, id, attempt, outcome);
      else concludeWith(deps, task, attempt, outcome);
    },
    voided(id, attempt, reason) {
      const { log, clock } = deps.ports;
      if (!canSettle(deps.session)) return;
      if (deps.claimAhead.dequeue(id, attempt)) {
        const task = claimedHere(deps, id, attempt);
        // A cancellation says nothing about the other queued attempts.
        if (!isStopping(task?.working.decided.value)) deps.claimAhead.withdraw();
        return concludeVoided(deps, id, attempt);
      }
      log.warn("could not start an attempt", { task: id, attempt, reason });
      clock.after(voidedDelayMs, () => concludeVoided(deps, id, attempt));
    },
    incomplete(id, attempt) {
      const delayMs = backoffMs(filesBackoffMs, attempt - 1);
      concludeVoided(deps, id, attempt, deps.members.time() + delayMs);
    },
    unstarted(id, attempt, why) {
      if (!canSettle(deps.session)) return;
      const task = claimedHere(deps, id, attempt);
      if (task === undefined || why === undefined) return concludeVoided(deps, id, attempt);
      noteUnprepared(deps, task, why).then(
        () => concludeVoided(deps, id, attempt),
        // The store is reloaded after a failed write, and recovery then releases the attempt.
        (error: unknown) =>
          deps.ports.log.warn("could not release a task yet", { task: id, error }),
      );
    },
    conclude: (task, attempt, command) => conclude(deps, task, attempt, command),
  };
}

function ended(
  deps: CompleterDeps,
  collected: Collected,
  id: TaskId,
  attempt: number,
  exit: Outcome,
): void {
  if (!canSettle(deps.session)) return;
  const task = claimedHere(deps, id, attempt);
  const outcome = withStopCause(deps, task?.working, exit);
  if (task === undefined) {
    return reportLateOutcome(deps, id, attempt, collectLate(deps, id, attempt, outcome));
  }
  if (collected.get(task) === attempt) return;
  const grows = growsMemory(task.working.decided.spec.retry, outcome);
  const hasOnlyLogs =
    mayBeEmpty(task.working, attempt, outcome) && deps.ports.files.hasOnlyLogs(id);
  if (
    !grows &&
    !savesPaths(task.working, outcome) &&
    !hasAnythingToCollect(deps, task.working, outcome, hasOnlyLogs)
  ) {
    const noted: Outcome = hasOnlyLogs ? { wroteNoFiles: true, ...outcome } : outcome;
    return concludeWith(deps, task, attempt, noted);
  }
  collected.set(task, attempt);
  void collectAndConclude(deps, task, attempt, exit);
}

/** The keeper does not know why it was told to stop an attempt. */
function withStopCause(
  { session }: CompleterDeps,
  record: TaskRecord | undefined,
  exit: Outcome,
): Outcome {
  if (isStopping(record?.decided.value)) return exit;
  const outcome = record === undefined ? exit : withPreemption(record, exit);
  const why = outcome.cause === "preempted" ? undefined : session.interruption;
  return why === undefined ? outcome : interrupted(outcome, why);
}

/**
 * Until the outcome is complete, the attempt keeps its run, its lease and its journal entry. So no
 * node releases it as an orphan or takes it over, and recovery repeats this after a crash.
 */
async function collectAndConclude(
  deps: CompleterDeps,
  task: LiveTask,
  attempt: number,
  exit: Outcome,
): Promise<void> {
  const { session } = deps;
  const { boot } = session;
  const isCurrent = (): boolean => canSettle(session) && session.boot === boot;
  // An attempt that was given up is still wanted, because its outcome is reported late.
  const isWanted = (): boolean =>
    isCurrent() &&
    (claimedHere(deps, task.id, attempt) ?? task) === task &&
    deps.replica.rows.get(task.id) !== undefined &&
    task.working.decided.value.n === attempt &&
    !isStopping(task.working.decided.value);
  const record = task.working;
  const explained = withStopCause(deps, record, exit);
  let outcome = await collectAttempt(deps, { record, attempt, outcome: explained, isWanted });
  const isOwned = (): boolean => isCurrent() && claimedHere(deps, task.id, attempt) === task;
  if (isOwned() && savesPaths(task.working, outcome)) {
    const vacated = () => deps.picker.pick();
    // An interruption counts as a loss, but says nothing about how the program ended.
    const note = await savePaths(deps, { task, attempt, outcome: exit, isOwned, vacated });
    // The reason of a preemption says whether there is a checkpoint.
    if (outcome.cause === "preempted")
      outcome = { ...outcome, ...withPreemption(task.working, exit) };
    if (note !== undefined) outcome = withNote(outcome, note);
  }
  if (growsMemory(record.decided.spec.retry, outcome) && isWanted()) {
    await growMemory(deps, task, attempt).catch((error: unknown) =>
      deps.ports.log.warn("could not raise a memory limit", { task: task.id, error }),
    );
  }
  if (!isCurrent()) return;
  const current = claimedHere(deps, task.id, attempt);
  if (current === undefined) reportLateOutcome(deps, task.id, attempt, outcome);
  // Otherwise the store was reloaded, and recovery reports this outcome.
  else if (current === task) concludeWith(deps, task, attempt, outcome);
}

function concludeWith(
  deps: CompleterDeps,
  task: LiveTask,
  attempt: number,
  outcome: Outcome,
): void {
  const { ports, members } = deps;
  const { spec, value } = task.working.decided;
  const attemptEnd = {
    n: attempt,
    endedBefore: triesUsed(value),
    outcome: withFilesNoted(deps, task.working, attempt, withDiskNoted(deps, outcome)),
    stop: isStopping(task.working.decided.value),
    onLost: spec.onLost,
    retry: spec.retry,
    createdAt: task.working.createdAt,
  };
  // A few failed items are no sign of a bad node.
  const isMixed = outcome.kind === "error" && outcome.pack?.items.includes(itemCodes.succeeded);
  if (!isMixed) deps.health.endedHere(task.working, attempt, outcome);
  deps.claimAhead.observe(task.working, attempt, outcome);
  conclude(deps, task, attempt, commandAfter(attemptEnd, members.time(), ports.random.float()));
}

/** A program that cannot write says so only in its log, which may lack that line too. */
function withDiskNoted({ ports }: CompleterDeps, outcome: Outcome): Outcome {
  const isSuspect = outcome.kind === "error" && outcome.exitCode && isDiskShort(ports.host(0).disk);
  return isSuspect ? withNote(outcome, "its node was short of disk space") : outcome;
}

/** Only this node can see the files, and all nodes need the fact for the limit on history. */
function withFilesNoted(
  { ports }: CompleterDeps,
  record: TaskRecord,
  attempt: number,
  outcome: Outcome,
): Outcome {
  if (outcome.wroteNoFiles) return outcome;
  const isEmpty =
    mayBeEmpty(record, attempt, outcome) && ports.files.wroteNoFiles(record.id, attempt);
  return isEmpty ? { ...outcome, wroteNoFiles: true } : outcome;
}

/** If `notBefore` is set, no node claims the task before that time. */
function concludeVoided(
  deps: CompleterDeps,
  id: TaskId,
  attempt: number,
  notBefore?: number,
): void {
  if (!canSettle(deps.session)) return;
  const task = claimedHere(deps, id, attempt);
  // The attempt was given up meanwhile. There is nothing to decide, so just free its worker.
  if (task === undefined) return deps.runs.finish(id, attempt);
  const at = deps.ports.clock.now();
  const outcome = { kind: "stopped", at, reason: neverStarted } as const;
  const command: Command = isStopping(task.working.decided.value)
    ? { kind: "finish", n: attempt, outcome }
    : { kind: "release", n: attempt, at, ...(notBefore === undefined ? {} : { notBefore }) };
  conclude(deps, task, attempt, command);
}

function conclude(deps: CompleterDeps, task: LiveTask, attempt: number, command: Command): void {
  const { log } = deps.ports;
  const { id } = task;
  const stored = decideEnd(deps, task, attempt, command);
  // Free the worker now, so that its next claim is written in the same batch as this outcome.
  deps.runs.finish(id, attempt);
  deps.picker.refill();
  stored.then(
    (result) => {
      if (result === undefined) return;
      const isOurs = result.kind === "decided" && result.applied;
      if (!isOurs) return reportLateOutcome(deps, id, attempt, outcomeIn(command));
      deps.drivers.acknowledge(id, attempt);
      countEnd(deps, result.record);
      deps.picker.reconsider(id);
    },
    (error: unknown) => log.warn("could not store an outcome yet", { task: id, error }),
  );
}

/**
 * Retries indefinitely, so that an outcome is never lost. Returns undefined if recovery will report
 * the outcome instead.
 */
async function decideEnd(
  deps: CompleterDeps,
  task: LiveTask,
  attempt: number,
  command: Command,
): Promise<ChangeResult | undefined> {
  const { ports, session } = deps;
  const journal = { kind: "delete", table: "journal", key: attemptKey(task.id, attempt) } as const;
  let isStoredHere = false;
  function amend(record: TaskRecord): TaskRecord {
    isStoredHere = true;
    return withEnded(record, command);
  }
  const change = { command, amend, more: [journal] };
  const { boot } = session;
  for (let waits = 0; ; waits += 1) {
    const result = await decideAfterClaim(deps, task, change);
    // If a peer delivered the closed record during the ballot, `more` was not written.
    if (result.kind === "decided" && result.applied && !isStoredHere)
      await ports.store.write([journal]);
    if (result.kind === "decided" || result.kind === "collected") return result;
    ports.log.debug("the voters could not decide an outcome; retrying", { task: task.id, attempt });
    const isRefused = result.kind === "refused";
    if (isRefused) await publishLoss(deps, task, attempt, command);
    const delayMs = backoffMs(outcomeBackoffMs, waits);
    await sleep(ports.clock, isRefused ? Math.min(delayMs, refusedBackoffMsMax) : delayMs);
    await keepOutputs(deps, command);
    if (!canSettle(session) || session.boot !== boot) return undefined;
    const current = claimedHere(deps, task.id, attempt);
    if (current === undefined) return { kind: "decided", applied: false, record: task.working };
    // The store was reloaded after an outage. Recovery queried the keeper and reports this outcome.
    if (current !== task) return undefined;
  }
}

/** No record refers to the outputs until the outcome is decided, which can take hours. */
async function keepOutputs({ ports }: CompleterDeps, command: Command): Promise<void> {
  const { outputs, pack } = outcomeIn(command) ?? {};
  for (const blob of [outputs, pack?.results])
    if (blob !== undefined) await ports.files.keepBlob(blob.sha256).catch(() => undefined);
}

/** Publishes the attempt's end, so that no node shows it as running while its lease runs out. */
async function publishLoss(
  deps: CompleterDeps,
  task: LiveTask,
  attempt: number,
  command: Command,
): Promise<void> {
  if (claimedHere(deps, task.id, attempt) !== task) return;
  const next = withEnded(task.working, command);
  if (next !== task.working) await deps.replica.commit(task, next);
}

/** Records the real outcome of an attempt whose task was given up, rerun or deleted meanwhile. */
function reportLateOutcome(
  deps: CompleterDeps,
  id: TaskId,
  attempt: number,
  outcome: Outcome | Promise<Outcome> | undefined,
): void {
  const { runs, picker, ports } = deps;
  runs.finish(id, attempt);
  picker.pick();
  const store = async (): Promise<void> => storeLateOutcome(deps, id, attempt, await outcome);
  store().then(
    () => deps.drivers.acknowledge(id, attempt),
    () => ports.log.warn("could not store an outcome yet", { task: id, attempt }),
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

/** Records the outcome of an attempt that will be retried. */
function withEnded(record: TaskRecord, command: Command): TaskRecord {
  return command.kind === "retry" ? withAttemptEnd(record, command.n, command.outcome) : record;
}

function countEnd({ ports: { metrics, clock } }: CompleterDeps, record: TaskRecord): void {
  const { value } = record.decided;
  if (value.phase !== "CLOSED") return;
  metrics.count("tasks_ended_total", [ownState(record)]);
  metrics.observe("submit_to_end_seconds", (clock.now() - record.createdAt) / 1_000);
}
