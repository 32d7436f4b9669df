import { undefinedIf } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import { savesPaths } from "../../core/output/checkpoint-paths.ts";
import { isClaimedBy, type Outcome, type Value } from "../../core/register/value.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import {
  isOfBoot,
  type JournalEntry,
  type JournalStarting,
  type RunFacts,
} from "../../core/store/journal.ts";
import { triesUsed } from "../../core/task/preemption.ts";
import { decideRecovery, type Recovery, type RunSeen } from "../../core/task/recovery.ts";
import type { DriverFacts } from "../../ports/driver.ts";
import type { Secrets } from "../access/secrets.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { noLease, type Leases } from "../consensus/leases.ts";
import type { Completer } from "../dispatch/complete.ts";
import type { Drivers } from "../drivers/drivers.ts";
import { takesSlots } from "../drivers/offers.ts";
import { recallHidden } from "../execution/hidden-values.ts";
import type { Runs } from "../execution/runs.ts";
import { openSecrets, type TaskSecretsDeps } from "../execution/task-secrets.ts";
import type { UnrecordedAttempts } from "../execution/unrecorded-attempts.ts";
import type { Worker, Workers } from "../execution/workers.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";

interface RecoverAttemptDeps extends TaskSecretsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly secrets: Secrets;
  readonly replica: Replica;
  readonly leases: Leases;
  readonly workers: Workers;
  readonly drivers: Drivers;
  readonly unrecorded: UnrecordedAttempts;
  readonly runs: Runs;
  readonly completer: Completer;
}

/**
 * Replaces an unreadable journal entry. It assumes that the attempt started, possibly before a
 * reboot, because assuming otherwise could start a task twice.
 */
export const unreadableEntry: JournalStarting = {
  kind: "starting",
  kernelBootId: "",
  startedAt: 0,
  worker: "",
  typeDigest: "",
  timeoutMs: 0,
  killGraceMs: 10_000,
  typeEnvironment: {},
};

/** The reservation is lost with the entry, so keep the whole node unless the task needs none. */
export function assumedEntry({ replica, workers }: RecoverAttemptDeps, id: TaskId): JournalEntry {
  const spec = replica.live(id)?.working.decided.spec;
  if (spec !== undefined && spec.resources === undefined) return unreadableEntry;
  return { ...unreadableEntry, reserved: workers.ledger.everything() };
}

/**
 * Recovers the attempt that the task's record assigns to this node, if there is one.
 * @see docs/protocol.md, "Recovery after a restart"
 */
export async function recoverAttempt(
  deps: RecoverAttemptDeps,
  task: LiveTask,
  journal: ReadonlyMap<string, JournalEntry>,
): Promise<void> {
  const { store, log } = deps.ports;
  const attempt = ownAttempt(deps, task);
  if (attempt === undefined) return;
  const fallback = store.status().corrupted ? assumedEntry(deps, task.id) : undefined;
  const entry = journal.get(`${task.id}/${attempt}`) ?? fallback;
  const facts = await factsOf(deps, task.id, attempt, entry);
  // The task may have been cancelled, ended or reloaded during the await.
  const isCurrent = deps.replica.live(task.id) === task;
  if (!isCurrent || ownAttempt(deps, task) !== attempt) return;
  if (facts?.kind === "pending") return adoptPending(deps, task, attempt, entry);
  const recovery = decide(deps, task, attempt, entry, facts);
  log.info("recovering an attempt", { task: task.id, attempt, recovery: recovery.kind });
  if (recovery.kind !== "change" || facts?.kind !== "ended") {
    return applyRecovery(deps, task, attempt, entry, recovery);
  }
  // Take the usual path, because the attempt's result and outputs have yet to be collected.
  adopt(deps, task.id, attempt, entry, facts);
  deps.completer.ended(task.id, attempt, facts.end);
  if (deps.runs.has(task.id, attempt)) deps.leases.adopt(task, attempt);
}

/**
 * Recovers a journaled attempt that this node no longer owns, because it was given up, superseded
 * or deleted. An attempt that was given up as lost or skipped keeps running and reports a late
 * outcome. Any other is stopped.
 * @throws STORE_UNAVAILABLE
 */
export async function recoverStray(
  deps: RecoverAttemptDeps,
  id: TaskId,
  attempt: number,
  entry: JournalEntry,
): Promise<void> {
  const { runs, completer } = deps;
  const { store, log } = deps.ports;
  const known = await deps.replica.fetch(id);
  const facts = await factsOf(deps, id, attempt, entry);
  // The attempt may have been claimed again while the keeper was being queried.
  if (runs.has(id, attempt)) return;
  const { value } = (deps.replica.live(id)?.working ?? known)?.decided ?? {};
  log.info("journal has an attempt that the task record no longer assigns to this node", {
    task: id,
    attempt,
  });
  if (facts?.kind === "running" || facts?.kind === "pending") {
    adopt(deps, id, attempt, entry, facts.kind === "running" ? facts : undefined);
    if (!isGivenUp(value, attempt)) runs.stop(id, attempt);
  } else if (facts?.kind === "ended") completer.ended(id, attempt, facts.end);
  else await store.write([{ kind: "delete", table: "journal", key: `${id}/${attempt}` }]);
}

function isGivenUp(value: Value | undefined, attempt: number): boolean {
  return value?.phase === "CLOSED" && value.n === attempt && value.why !== "done";
}

/** The attempt's state according to its driver. */
export async function factsOf(
  deps: RecoverAttemptDeps,
  id: TaskId,
  attempt: number,
  journal: JournalEntry | undefined,
): Promise<DriverFacts | undefined> {
  if (journal?.kind !== "starting") return undefined;
  const { drivers, replica, secrets, unrecorded } = deps;
  // The attempt's notes and its result must still be masked after a restart.
  const task = replica.live(id)?.working;
  const own =
    task &&
    (await openSecrets(deps, task).catch(undefinedIf("NODE_AWAY", "FILES_GONE", "SECRET_MISSING")));
  const recordedStart = async (): Promise<number | undefined> => {
    const record = await replica.fetch(id);
    // If the record may predate the start, assume that the attempt started.
    return record?.started[attempt]?.at ?? (unrecorded.has(id) ? journal.startedAt : undefined);
  };
  return drivers.recover({
    id,
    attempt,
    journal,
    recordedStart,
    secret: (name) => own?.[name] ?? secrets.valueOf(name),
    hidden: () => recallHidden(deps, id, journal),
  });
}

/** The number of the unfinished attempt that this node has claimed, if any. */
function ownAttempt({ options }: RecoverAttemptDeps, { working }: LiveTask): number | undefined {
  const { value } = working.decided;
  return isClaimedBy(value, options.nodeId) ? value.n : undefined;
}

function decide(
  { ports, options, drivers }: RecoverAttemptDeps,
  { working }: LiveTask,
  attempt: number,
  entry: JournalEntry | undefined,
  facts: RunFacts | undefined,
): Recovery {
  const { runner, clock, random } = ports;
  const { value, spec } = working.decided;
  const isThisBoot = entry?.kind === "starting" && isOfBoot(entry, runner.kernelBootId());
  const isRemote = entry?.kind === "starting" && !drivers.of(entry).traits.isLocal;
  return decideRecovery({
    attempt,
    entry,
    facts,
    // A running process proves that there was no reboot, and remote attempts survive one.
    isSameKernel: facts?.kind === "running" || isRemote || isThisBoot,
    value,
    self: options.nodeId,
    onLost: spec.onLost,
    retry: spec.retry,
    endedBefore: triesUsed(value),
    at: clock.now(),
    random01: random.float(),
  });
}

function applyRecovery(
  deps: RecoverAttemptDeps,
  task: LiveTask,
  attempt: number,
  entry: JournalEntry | undefined,
  recovery: Recovery,
): void {
  switch (recovery.kind) {
    case "adopt":
      adopt(deps, task.id, attempt, entry, recovery.run);
      resumeLease(deps, task, attempt, entry);
      if (recovery.stop) deps.runs.stop(task.id, attempt);
      return;
    case "change": {
      const { command, run } = recovery;
      const outcome = "outcome" in command ? command.outcome : undefined;
      const mustCollect = outcome?.kind === "lost" && leavesWork(task.working.decided.spec);
      if (run !== undefined || mustCollect) adopt(deps, task.id, attempt, entry, run);
      if (mustCollect) collectLost(deps, task, attempt, outcome);
      else deps.completer.conclude(task, attempt, command);
      return;
    }
    // These cannot occur, because the record shows that this node has claimed the attempt.
    case "ask":
    case "read":
    case "late":
    case "nothing":
      return;
  }
}

/** A lost attempt may have left a checkpoint, or a report of the items that succeeded. */
function leavesWork({ member, checkpointPaths }: TaskSpec): boolean {
  return member?.pack !== undefined || checkpointPaths !== undefined;
}

function collectLost(
  deps: RecoverAttemptDeps,
  task: LiveTask,
  attempt: number,
  outcome: Outcome,
): void {
  deps.completer.ended(task.id, attempt, { ...outcome, cause: "lost" });
  // Without a lease, the voters could start the next attempt before the checkpoint is saved.
  if (savesPaths(task.working, outcome)) deps.leases.adopt(task, attempt);
}

/** The driver reports later whether the attempt starts, and how it ends. */
function adoptPending(
  deps: RecoverAttemptDeps,
  task: LiveTask,
  attempt: number,
  entry: JournalEntry | undefined,
): void {
  const { value } = task.working.decided;
  adopt(deps, task.id, attempt, entry, undefined);
  resumeLease(deps, task, attempt, entry);
  if (value.phase === "CLAIMED" && value.stop) deps.runs.stop(task.id, attempt);
}

/** Resumes lease renewal. A durable driver tracked the deadline while the daemon was down. */
function resumeLease(
  { leases, drivers }: RecoverAttemptDeps,
  task: LiveTask,
  attempt: number,
  entry: JournalEntry | undefined,
): void {
  const leaseMs = leases.adopt(task, attempt);
  if (leaseMs === noLease || entry?.kind !== "starting") return;
  if (!drivers.of(entry).traits.isDurable) drivers.extend(task.id, attempt, leaseMs);
}

/** Tracks the attempt again, on its original worker if that still exists and is free. */
function adopt(
  deps: RecoverAttemptDeps,
  id: TaskId,
  attempt: number,
  journal: JournalEntry | undefined,
  run: RunSeen | undefined,
): void {
  if (journal?.kind !== "starting") return;
  const isVacated = deps.replica.live(id)?.working.saving === attempt;
  const worker = isVacated && !journal.reserved ? undefined : reserve(deps, id, journal);
  const { traits } = deps.drivers.of(journal);
  deps.runs.adopt({ id, attempt, worker, journal, traits, launched: true }, run);
}

/** Takes a worker and the resources for an attempt of an earlier daemon. */
export function reserve(
  { workers, unrecorded, drivers }: RecoverAttemptDeps,
  id: TaskId,
  journal: JournalStarting,
): Worker | undefined {
  // An unrecorded attempt has had its worker since before it could be adopted.
  const held = unrecorded.has(id) ? workers.busyWith(id, journal.reserved) : undefined;
  const worker = held ?? workers.forAdopted(journal, takesSlots(drivers.of(journal)));
  if (worker !== undefined) workers.occupy(worker, id, journal.reserved);
  else workers.ledger.take(journal.reserved);
  return worker;
}
