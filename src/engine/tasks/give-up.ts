import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { Revisions } from "../../core/register/revision.ts";
import { givenUp } from "../../core/task/lost-owner.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Drivers } from "../drivers/drivers.ts";
import type { StartGate } from "../query/start-gate.ts";
import type { LiveTask } from "../replica/replica.ts";
import type { KeyedSubmitter } from "../submission/submit-keyed.ts";
import { assertRevisionOf, type ChangeTaskDeps, illegal, recordOf } from "./change-task.ts";

export interface GiveUpDeps extends ChangeTaskDeps {
  readonly ports: EnginePorts;
  readonly drivers: Drivers;
  readonly startGate: StartGate;
  readonly keyedSubmitter: KeyedSubmitter;
}

/** Delay from SIGTERM to SIGKILL for a given-up task, whose type may not be available here. */
const givenUpGraceMs = 10_000;

export function isHeld(deps: GiveUpDeps, id: TaskId): boolean {
  if (deps.pendingSubmissions.has(id)) return true;
  const task = deps.replica.live(id);
  return task !== undefined && deps.startGate.heldReason(task.working) !== undefined;
}

export async function replace<T extends object>(
  deps: GiveUpDeps,
  id: TaskId,
  create: (original: TaskRecord) => Promise<T>,
  revisions: Revisions,
): Promise<T> {
  const replacement = await withPending(deps, id, revisions, async (draft) => {
    // Only this node has the submission, so keep it until the replacement exists.
    const created = await create(draft);
    await dropPending(deps, draft);
    return created;
  });
  if (replacement !== undefined) return replacement;
  const task = await heldTask(deps, id, revisions);
  // The replacement comes first, so that the task stays if it fails, and dependents can follow it.
  const created = await create(task?.working ?? (await recordOf(deps, id)));
  if (task !== undefined) await force(deps, id);
  return created;
}

export async function giveUp(
  deps: GiveUpDeps,
  id: TaskId,
  revisions: Revisions,
): Promise<TaskRecord> {
  const pending = await withPending(deps, id, revisions, (draft) => dropPending(deps, draft));
  if (pending !== undefined) return pending;
  return (await heldTask(deps, id, revisions)) ? force(deps, id) : recordOf(deps, id);
}

/** Undefined if the task has ended. @throws TRANSITION_ILLEGAL unless it is HELD */
async function heldTask(
  deps: GiveUpDeps,
  id: TaskId,
  revisions: Revisions,
): Promise<LiveTask | undefined> {
  const task = deps.replica.live(id);
  if (task !== undefined && !isHeld(deps, id)) throw illegal(task.working, "given up");
  assertRevisionOf(task?.working ?? (await recordOf(deps, id)), revisions);
  return task;
}

/** Also gives up the HELD members of a group. The group's driver cancels the others. */
async function force(deps: GiveUpDeps, id: TaskId): Promise<TaskRecord> {
  const task = deps.replica.live(id);
  if (task === undefined) return recordOf(deps, id);
  const record = await markForced(deps, task);
  const held = deps.replica.rows
    .membersOf(id)
    .filter((row) => row.finishedAt === 0 && isHeld(deps, row.id));
  await mapConcurrent(held, limits.bulkAtOnceMax, (row) => force(deps, row.id));
  return record;
}

/**
 * Gives up a task through its voters if they can decide. Otherwise this node sets `forced` on the
 * record, and all other nodes adopt that flag when they merge it.
 */
async function markForced(deps: GiveUpDeps, task: LiveTask): Promise<TaskRecord> {
  const { replica, decisions, ports } = deps;
  stopLocalProcesses(deps, task);
  const { value } = task.working.decided;
  const outcome = givenUp(ports.clock.now());
  const result =
    value.phase === "CLAIMED"
      ? await decisions.decide(task, {
          command: { kind: "giveup", n: value.n, why: "lost", outcome },
          amend: (record) => ({ ...record, forced: true }),
        })
      : undefined;
  if (result?.kind === "decided" && result.applied) return result.record;
  deps.picker.withdraw(task.id);
  const record = { ...task.working, forced: true };
  await replica.commit(task, record);
  return record;
}

/**
 * Runs `work` on a pending submission under its key lock. Returns undefined if it is not pending.
 * If it was decided just now, the key may belong to a different task, which `work` must not give
 * up.
 */
export async function withPending<T>(
  deps: GiveUpDeps,
  id: TaskId,
  revisions: Revisions,
  work: (draft: TaskRecord) => Promise<T>,
): Promise<T | undefined> {
  const { keyedSubmitter, pendingSubmissions } = deps;
  if (!pendingSubmissions.has(id)) return undefined;
  return keyedSubmitter.withKeyLock(id, async () => {
    if (!pendingSubmissions.has(id)) return undefined;
    const draft = await recordOf(deps, id);
    assertRevisionOf(draft, revisions);
    return work(draft);
  });
}

export async function dropPending(
  { pendingSubmissions, ports }: GiveUpDeps,
  draft: TaskRecord,
): Promise<TaskRecord> {
  await ports.store.write(pendingSubmissions.drop(draft.id));
  return { ...draft, forced: true };
}

/** Stops the attempt's processes on this node, even if a previous identity started them. */
export function stopLocalProcesses({ drivers }: GiveUpDeps, { id, working }: LiveTask): void {
  const { value } = working.decided;
  if (value.phase === "CLAIMED") drivers.stop(id, value.n, givenUpGraceMs);
}
