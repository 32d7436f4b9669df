import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import { assertSendable } from "../../core/peer/record-size.ts";
import { type TaskRecord, withSpec } from "../../core/record/record.ts";
import type { Command } from "../../core/register/commands.ts";
import { assertRevision, type Revisions } from "../../core/register/revision.ts";
import { expiryOf } from "../../core/task/expiry.ts";
import { ownState } from "../../core/task/state.ts";
import type { ChangeResult, ChangeRequest, Decisions } from "../consensus/decisions.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";

export interface ChangeTaskDeps {
  readonly replica: Replica;
  readonly pendingSubmissions: PendingSubmissions;
  readonly decisions: Decisions;
  readonly picker: Picker;
}

// Helpers shared by all user-requested changes to a task.

/** The requested change, as it appears in "cannot be ..." messages. */
export type Action = "cancelled" | "removed" | "edited" | "paused" | "resumed" | "expired";

/**
 * Returns the live task once its last write is on disk.
 * @throws the result of `tooLate` if it is closed, TRANSITION_ILLEGAL if its key is pending
 */
export async function liveTask(
  deps: ChangeTaskDeps,
  id: TaskId,
  action: Action,
  tooLate = (record: TaskRecord): BlanketError => illegal(record, action),
): Promise<LiveTask> {
  const { replica } = deps;
  await replica.live(id)?.committed;
  assertNotPending(deps, id, action);
  const task = replica.live(id);
  if (task === undefined) throw tooLate(await recordOf(deps, id));
  return task;
}

/**
 * Rejects changes to a pending submission. It may run anyway, because its voters may have accepted
 * it and their responses may have been lost.
 * @throws TRANSITION_ILLEGAL
 */
export function assertNotPending(
  { pendingSubmissions }: ChangeTaskDeps,
  id: TaskId,
  action: Action,
): void {
  const reason = pendingSubmissions.reasonFor(id);
  if (reason !== undefined) throw held(id, reason, action);
}

/** Decides and stores a command, and removes the task from the dispatch queue. */
export async function decideChange(
  deps: ChangeTaskDeps,
  task: LiveTask,
  command: Command,
  action: Action,
): Promise<void> {
  const { picker } = deps;
  const notBefore = notBeforeOf(task, command);
  const timeCondition = notBefore === undefined ? {} : { notBefore };
  const decided = decide(deps, task, { command, ...timeCondition }, action);
  if (task.working.decided.value.phase !== "OPEN") picker.withdraw(task.id);
  const { applied, record } = await decided;
  if (!applied && command.kind === "cancel") assertRevisionOf(record, command.revisions);
  if (!applied) throw illegal(record, action);
  picker.withdraw(task.id);
}

/**
 * The earliest time at which voters may promise this command. They check it in the prepare phase
 * only (see "Time conditions" in docs/protocol.md).
 */
function notBeforeOf(task: LiveTask, command: Command): number | undefined {
  return command.kind === "expire" ? expiryOf(task.working) : undefined;
}

/**
 * Returns whether the change was applied, and the task's record after the decision.
 * @throws TRANSITION_ILLEGAL, TASK_UNDECIDED, RECORD_TOO_LARGE or TASK_UNKNOWN without a decision
 */
export async function decide(
  { decisions }: ChangeTaskDeps,
  task: LiveTask,
  change: ChangeRequest,
  action: Action,
): Promise<Extract<ChangeResult, { kind: "decided" }>> {
  if (change.content) assertSendable(withSpec(task.working, change.content.spec));
  const result = await decisions.decide(task, change);
  switch (result.kind) {
    case "decided":
      return result;
    case "held":
      throw held(task.id, result.reason, action);
    case "undecided":
      assertSendable(task.working, { isProposed: true });
      throw undecided(task.id);
    case "refused":
      throw illegal(task.working, action);
    case "collected":
      throw gone(task.id);
  }
}

/** @throws TASK_UNKNOWN */
export async function recordOf(
  { replica }: Pick<ChangeTaskDeps, "replica">,
  id: TaskId,
): Promise<TaskRecord> {
  const record = await replica.fetch(id);
  if (record !== undefined) return record;
  throw gone(id);
}

/** @throws TASK_CHANGED */
export function assertRevisionOf({ id, decided }: TaskRecord, revisions: Revisions): void {
  assertRevision(id, decided.value.rev, revisions);
}

export function gone(id: TaskId): BlanketError {
  return new BlanketError("TASK_UNKNOWN", `the task ${id} no longer exists.`, { id });
}

export function illegal(record: TaskRecord, action: string): BlanketError {
  const state = ownState(record);
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `${record.id} is ${state} and cannot be ${action}; see \`blanket show ${record.id.slice(0, 8)}\`.`,
    { id: record.id, state },
  );
}

function held(id: TaskId, reason: string, action: Action): BlanketError {
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `${id} is HELD and cannot be changed now: ${reason}; ${heldHint(action, id.slice(0, 8))}.`,
    { id },
  );
}

/** The next step to suggest when an action fails because the task is HELD. */
function heldHint(action: Action, id: string): string {
  switch (action) {
    case "cancelled":
      return `\`blanket cancel --force ${id}\` gives it up now and stops its processes on this node`;
    case "removed":
      return `\`blanket rm --force ${id}\` removes it anyway`;
    case "edited":
    case "paused":
    case "resumed":
    case "expired":
      return "try again when it is no longer HELD";
  }
}

function undecided(id: TaskId): BlanketError {
  return new BlanketError(
    "TASK_UNDECIDED",
    `the voters of ${id} did not agree in time, so the change may or may not have been applied; check the task and try again.`,
    { id },
  );
}
