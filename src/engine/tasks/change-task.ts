import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import type { Command } from "../../core/register/commands.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { ownState } from "../../core/task/state.ts";
import type { ChangeResult, ChangeRequest, Decisions } from "../consensus/decisions.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";

interface ChangeTaskDeps {
  readonly replica: Replica;
  readonly pendingSubmissions: PendingSubmissions;
  readonly decisions: Decisions;
  readonly picker: Picker;
}

// What all changes that users make to a task have in common.

/** What was asked for, as sentences say that it can't be done. */
export type Action = "cancelled" | "removed" | "edited" | "paused" | "resumed" | "expired";

/**
 * The live task once its last write is on disk.
 * @throws `tooLate` where it is closed, TRANSITION_ILLEGAL where it waits for its key
 */
export async function liveTask(
  deps: ChangeTaskDeps,
  id: TaskId,
  action: Action,
  tooLate = (record: TaskRecord): BlanketError => illegal(record, action),
): Promise<LiveTask> {
  const { replica } = deps;
  await replica.live(id)?.committed;
  refusePending(deps, id, action);
  const task = replica.live(id);
  if (task === undefined) throw tooLate(await recordOf(deps, id));
  return task;
}

/**
 * One that waits for its key may run all the same: its voters may have accepted it, and their
 * answers were lost. @throws TRANSITION_ILLEGAL
 */
export function refusePending(
  { pendingSubmissions }: ChangeTaskDeps,
  id: TaskId,
  action: Action,
): void {
  const reason = pendingSubmissions.reasonFor(id);
  if (reason !== undefined) throw held(id, reason, action);
}

/** Decides and stores; the task waits no longer, whatever it was waiting for. */
export async function decideChange(
  deps: ChangeTaskDeps,
  task: LiveTask,
  command: Command,
  action: Action,
): Promise<void> {
  const { picker } = deps;
  const notBefore = gateOf(task, command);
  const gate = notBefore === undefined ? {} : { notBefore };
  const decided = decide(deps, task, { command, ...gate }, action);
  if (task.working.decided.value.phase !== "OPEN") picker.withdraw(task.id);
  const { applied, record } = await decided;
  if (!applied) throw illegal(record, action);
  picker.withdraw(task.id);
}

/** Times are gated where a vote is asked for, never where it is counted (PROTOCOL F34). */
function gateOf(task: LiveTask, command: Command): number | undefined {
  return command.kind === "expire" ? task.working.decided.spec.expires : undefined;
}

/**
 * Whether the wish came in time, and the task as it stands then.
 * @throws TRANSITION_ILLEGAL, TASK_UNDECIDED, TASK_UNKNOWN where nothing is known to be decided
 */
export async function decide(
  { decisions }: ChangeTaskDeps,
  task: LiveTask,
  change: ChangeRequest,
  action: Action,
): Promise<Extract<ChangeResult, { kind: "decided" }>> {
  const result = await decisions.decide(task, change);
  switch (result.kind) {
    case "decided":
      return result;
    case "held":
      throw held(task.id, result.reason, action);
    case "undecided":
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

export function gone(id: TaskId): BlanketError {
  return new BlanketError("TASK_UNKNOWN", `the task ${id} is not here any more.`, { id });
}

export function illegal(record: TaskRecord, action: string): BlanketError {
  const state = ownState(record);
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `${record.id} is ${state} and can't be ${action}; \`blanket show ${record.id.slice(0, 8)}\` tells more.`,
    { id: record.id, state },
  );
}

function held(id: TaskId, reason: string, action: Action): BlanketError {
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `${id} is held and nothing can be decided about it: ${reason}; ${wayOut(action, id.slice(0, 8))}.`,
    { id },
  );
}

/** What can be done all the same with a task that nothing can be decided about. */
function wayOut(action: Action, id: string): string {
  switch (action) {
    case "cancelled":
      return `\`blanket cancel --force ${id}\` gives it up now, and ends what runs of it on this node`;
    case "removed":
      return `\`blanket rm --force ${id}\` drops it all the same`;
    case "edited":
    case "paused":
    case "resumed":
    case "expired":
      return "try again when that is over";
  }
}

function undecided(id: TaskId): BlanketError {
  return new BlanketError(
    "TASK_UNDECIDED",
    `the voters of ${id} did not agree in time, and it may have changed or not; look at it, and try again.`,
    { id },
  );
}
