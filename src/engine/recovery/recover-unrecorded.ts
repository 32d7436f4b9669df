import { backoffMs } from "../../core/backoff.ts";
import type { TaskId } from "../../core/ids.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import { sleep } from "../../core/sleep.ts";
import { attemptKey, type JournalEntry, type JournalStarting } from "../../core/store/journal.ts";
import type { Secrets } from "../access/secrets.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";
import type { Decisions } from "../consensus/decisions.ts";
import type { Leases } from "../consensus/leases.ts";
import type { Completer } from "../dispatch/complete.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Drivers } from "../drivers/drivers.ts";
import type { Runs } from "../execution/runs.ts";
import type { UnrecordedTask, UnrecordedAttempts } from "../execution/unrecorded-attempts.ts";
import type { Workers } from "../execution/workers.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import { factsOf, recoverAttempt, recoverStray, reserve } from "./recover-attempt.ts";

interface RecoverUnrecordedDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly secrets: Secrets;
  readonly members: Members;
  readonly replica: Replica;
  readonly decisions: Decisions;
  readonly leases: Leases;
  readonly workers: Workers;
  readonly drivers: Drivers;
  readonly unrecorded: UnrecordedAttempts;
  readonly runs: Runs;
  readonly picker: Picker;
  readonly completer: Completer;
}

/** Exponential backoff between retries, for example while the voters are unreachable. */
const retryDelayMs = { first: 500, max: 10_000 };

/**
 * Finds journaled attempts whose task record is damaged or predates them. A damaged record may have
 * been replaced with the copy of a peer that never saw the claim.
 */
export function noteUnrecorded(
  { replica, unrecorded }: RecoverUnrecordedDeps,
  journal: readonly (readonly [TaskId, number, JournalEntry])[],
): void {
  for (const [id, attempt, entry] of journal) {
    const value = replica.live(id)?.working.decided.value;
    const isOlder = value !== undefined && value.n < attempt;
    if (!isOlder && !replica.damaged.has(id)) continue;
    unrecorded.add(id, attempt, entry);
  }
}

/**
 * An unrecorded attempt is adopted only once its record is repaired, but it may be using its slot
 * and resources now. Resolves when the drivers have said which of them are running.
 */
export async function reserveForUnrecorded(deps: RecoverUnrecordedDeps): Promise<void> {
  const { unrecorded, runs } = deps;
  for (const id of unrecorded.ids()) {
    for (const [attempt, entry] of unrecorded.get(id)?.entries ?? []) {
      if (entry.kind !== "starting") continue;
      reserve(deps, id, entry);
      const facts = await factsOf(deps, id, attempt, entry).catch(() => ({ kind: "running" }));
      const isActive = facts?.kind === "running" || facts?.kind === "pending";
      const isOver = !isActive && !runs.has(id, attempt);
      if (isOver) release(deps, id, entry);
    }
  }
}

/** Frees the slot and resources of an unrecorded attempt that has ended. */
export function onUnrecordedEnd(deps: RecoverUnrecordedDeps, id: TaskId, attempt: number): void {
  const entry = deps.unrecorded.get(id)?.entries.get(attempt);
  if (entry?.kind !== "starting") return;
  release(deps, id, entry);
  deps.picker.pick();
}

function release({ workers }: RecoverUnrecordedDeps, id: TaskId, entry: JournalStarting): void {
  const worker = workers.busyWith(id, entry.reserved);
  if (worker !== undefined) workers.release(worker, id);
  workers.ledger.giveBack(entry.reserved);
}

/**
 * Reads the task's register and then recovers its unrecorded attempts, retrying until that
 * succeeds. The task is not claimed until then. Call this whenever a record of the task is loaded
 * or received.
 */
export async function recoverUnrecorded(deps: RecoverUnrecordedDeps, id: TaskId): Promise<void> {
  const { unrecorded, ports } = deps;
  const starts = unrecorded.get(id);
  if (starts === undefined || starts.isReading) return;
  starts.isReading = true;
  for (let waits = 0; !(await tryRecover(deps, id, starts)); waits += 1) {
    await sleep(ports.clock, backoffMs(retryDelayMs, waits));
    // The store was reloaded, which starts a new recovery.
    if (unrecorded.get(id) !== starts) return;
  }
  if (unrecorded.get(id) !== starts) return;
  // From here on, only the end of an adopted attempt would free its slot.
  for (const attempt of starts.entries.keys()) {
    if (!deps.runs.has(id, attempt)) onUnrecordedEnd(deps, id, attempt);
  }
  unrecorded.delete(id);
  deps.picker.reconsider(id);
}

/**
 * Whether the attempt is unrecorded and not yet adopted. Its outcome can be ignored for now,
 * because the keeper holds it until recovery asks for it.
 */
export function isUnrecorded(
  { unrecorded, runs }: RecoverUnrecordedDeps,
  id: TaskId,
  attempt: number,
): boolean {
  return unrecorded.get(id)?.entries.has(attempt) === true && !runs.has(id, attempt);
}

/** Returns false if the voters, the keeper or the store are unavailable. */
async function tryRecover(
  deps: RecoverUnrecordedDeps,
  id: TaskId,
  { entries }: UnrecordedTask,
): Promise<boolean> {
  const { replica, options, ports } = deps;
  try {
    if (!(await refreshRecord(deps, id, Math.max(...entries.keys())))) return false;
    for (const [attempt, entry] of entries) {
      if (deps.runs.has(id, attempt)) continue;
      const task = replica.live(id);
      const value = task?.working.decided.value;
      const isOwn = isClaimedBy(value, options.nodeId) && value.n === attempt;
      if (task === undefined || !isOwn) await recoverStray(deps, id, attempt, entry);
      else await recoverAttempt(deps, task, new Map([[attemptKey(id, attempt), entry]]));
    }
    return true;
  } catch (error) {
    const reason = errorMessage(error);
    ports.log.warn("failed to recover an attempt; will retry", { task: id, reason });
    return false;
  }
}

/** Reads the register if the record predates `attempt`. Returns false if that read fails. */
async function refreshRecord(
  { replica, decisions }: RecoverUnrecordedDeps,
  id: TaskId,
  attempt: number,
): Promise<boolean> {
  const task = replica.live(id);
  if (task === undefined || task.working.decided.value.n >= attempt) return true;
  const { kind } = await decisions.decide(task, { command: { kind: "read" } });
  return kind === "decided" || kind === "collected";
}
