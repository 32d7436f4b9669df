import { BlanketError } from "../../core/errors.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { votersOf, type TaskRecord, hasBegun } from "../../core/record/record.ts";
import { acceptsRevision, type Revisions } from "../../core/register/revision.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Runs } from "../execution/runs.ts";
import { isRemoteDriver } from "../membership/known-drivers.ts";
import type { Members } from "../membership/members.ts";
import type { StartGate } from "../query/start-gate.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import { cancelGroup, cancelUnstarted, type CancelGroupDeps } from "./cancel-group.ts";
import {
  decideChange,
  gone,
  liveTask,
  recordOf,
  assertNotPending,
  assertRevisionOf,
} from "./change-task.ts";
import {
  dropPending,
  giveUp,
  type GiveUpDeps,
  isHeld,
  replace,
  stopLocalProcesses,
  withPending,
} from "./give-up.ts";

interface TaskActionsDeps extends CancelGroupDeps, GiveUpDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly members: Members;
  readonly runs: Runs;
  readonly startGate: StartGate;
}

/**
 * User actions on existing tasks. Each promise resolves once the change is decided and stored.
 * Each action throws TASK_CHANGED, and changes nothing, if the task is at none of `revisions`.
 */
export interface TaskActions {
  /**
   * Cancels a task. For a running task, resolves after its processes have exited, or with the
   * unfinished record if its owner is unreachable. `isForced` gives up a HELD task instead.
   * @throws TRANSITION_ILLEGAL, TASK_UNDECIDED
   */
  cancel(id: TaskId, isForced?: boolean, revisions?: Revisions): Promise<TaskRecord>;
  /** Like `cancel`, but a workflow run that is under way still runs its `always` steps. */
  teardown(id: TaskId, revisions?: Revisions): Promise<TaskRecord>;
  /** Cancels a task only if it has not started. */
  withdraw(id: TaskId): Promise<unknown>;
  /**
   * Calls `create` to submit a replacement for a HELD task, and gives that up as lost, although its
   * owner may still be running it. This is the only way that it can run twice. A finished task is
   * not changed.
   * @throws TRANSITION_ILLEGAL if the task is unfinished and not HELD
   */
  replace<T extends object>(
    id: TaskId,
    create: (original: TaskRecord) => Promise<T>,
    revisions?: Revisions,
  ): Promise<T>;
  /**
   * Cancels the task if necessary and removes it. `isForced` also removes a HELD task.
   * @throws TRANSITION_ILLEGAL if the task is HELD and `isForced` is not set
   */
  remove(id: TaskId, isForced?: boolean, revisions?: Revisions): Promise<TaskRecord>;
  expire(task: LiveTask): void;
  /**
   * Resolves with the record once the task is closed or given up, or at once when `signal` aborts.
   */
  closed(id: TaskId, signal?: AbortSignal): Promise<TaskRecord>;
}

const jobStopWaitMs = 60_000;

export function createTaskActions(deps: TaskActionsDeps): TaskActions {
  return {
    cancel: async (id, isForced, revisions) =>
      isForced === true && isHeld(deps, id)
        ? giveUp(deps, id, revisions)
        : cancel(deps, id, revisions, "cancelled", isForced),
    async teardown(id, revisions) {
      const { decided } = (await liveTask(deps, id, "cancelled")).working;
      if (!decided.spec.workflow || !hasBegun(decided)) return cancel(deps, id, revisions);
      return deps.editor.teardown(id, revisions);
    },
    async withdraw(id) {
      const task = await liveTask(deps, id, "cancelled");
      const { value, spec } = task.working.decided;
      if (spec.progress !== undefined) return;
      // A nested run starts with an edit, which changes its revision.
      const unstarted = { revisions: [value.rev], isOnlyBeforeStart: true } as const;
      const command = { kind: "cancel", at: deps.ports.clock.now(), ...unstarted } as const;
      await decideChange(deps, task, command, "cancelled");
    },
    replace: (id, create, revisions) => replace(deps, id, create, revisions),
    remove: (id, isForced, revisions) => remove(deps, id, isForced ?? false, revisions),
    expire: (task) => expire(deps, task),
    closed: (id, signal) => closed(deps, id, signal),
  };
}

async function cancel(
  deps: TaskActionsDeps,
  id: TaskId,
  revisions: Revisions,
  action: "cancelled" | "removed" = "cancelled",
  isForced = false,
): Promise<TaskRecord> {
  const task = await liveTask(deps, id, action);
  if (isGroup(task.working.decided.spec)) {
    const giveUpHeld = isForced ? (member: TaskId) => giveUp(deps, member, undefined) : undefined;
    if (!(await cancelUnstarted(deps, task, revisions, action)))
      await cancelGroup(deps, id, revisions, giveUpHeld);
    // Its other members have stopped, so it may now be waiting only for a damaged one.
    return isForced && isHeld(deps, id) ? giveUp(deps, id, undefined) : recordOf(deps, id);
  }
  const before = task.working.decided.value;
  // A repeated cancel needs no decision, but for a HELD task it should report the error again.
  const isHeldHere = isHeld(deps, id);
  if (before.phase !== "CLAIMED" || !before.stop || isHeldHere) {
    const at = deps.ports.clock.now();
    await decideChange(deps, task, { kind: "cancel", at, revisions }, action);
  } else assertRevisionOf(task.working, revisions);
  const { value } = task.working.decided;
  if (value.phase !== "CLAIMED") return closed(deps, id);
  if (value.owner === deps.options.nodeId) deps.runs.stop(id, value.n);
  return closedUnlessBlocked(deps, task, value.owner);
}

/**
 * Waits for the task to close, but returns early if its owner is unreachable, cannot write to its
 * disk or has no quorum. The owner finishes the cancellation once it can; the caller need not wait.
 */
async function closedUnlessBlocked(
  deps: TaskActionsDeps,
  task: LiveTask,
  owner: NodeId,
): Promise<TaskRecord> {
  const { members, replica } = deps;
  const { id } = task;
  const blocked = new AbortController();
  const check = (): void => {
    const { working } = replica.live(id) ?? task;
    const isUndecided = members.whyUndecided(votersOf(working)) !== undefined;
    if (isUndecided || !members.isAlive(owner) || members.isStoreless(owner)) blocked.abort();
  };
  const unsubscribes = [members.onChange(check), replica.watch(id, check)];
  // A batch system may be down for hours, and its driver stops the job when it is back.
  if (isRemoteDriver(deps, task.working.decided.spec.driver)) {
    unsubscribes.push(deps.ports.clock.after(jobStopWaitMs, () => blocked.abort()));
  }
  check();
  try {
    return await closed(deps, id, blocked.signal);
  } finally {
    for (const unsubscribe of unsubscribes) unsubscribe();
  }
}

async function remove(
  deps: TaskActionsDeps,
  id: TaskId,
  isForced: boolean,
  revisions: Revisions,
): Promise<TaskRecord> {
  const { replica, ports, members } = deps;
  if (!isForced) assertNotPending(deps, id, "removed");
  const pending = await withPending(deps, id, revisions, (draft) => dropPending(deps, draft));
  if (pending !== undefined) return pending;
  const task = replica.live(id);
  const reason = task === undefined ? undefined : deps.startGate.heldReason(task.working);
  if (task !== undefined && isForced && reason !== undefined) {
    assertRevisionOf(task.working, revisions);
    stopLocalProcesses(deps, task);
  } else if (task !== undefined) await cancelUnlessClosed(deps, id, revisions);
  const found = await replica.load(id);
  if (found === undefined) throw gone(id);
  const { value } = found.working.decided;
  if (!acceptsRevision(revisions, value.rev)) {
    replica.release(found);
    assertRevisionOf(found.working, revisions);
  }
  const refusal = isForced ? undefined : whyUnremovable(members, found.working);
  if (refusal !== undefined) {
    replica.release(found);
    throw refusal;
  }
  const isGivenUp = value.phase !== "CLOSED";
  const record = { ...found.working, removed: true, forced: found.working.forced || isGivenUp };
  await replica.commit(found, record);
  await ports.files.remove(id);
  return record;
}

function expire(deps: TaskActionsDeps, task: LiveTask): void {
  const { clock, log } = deps.ports;
  const { rev } = task.working.decided.value;
  const command = { kind: "expire", at: clock.now(), rev } as const;
  decideChange(deps, task, command, "expired").catch((error: unknown) => {
    log.warn("could not expire a task", { task: task.id, error });
    deps.picker.postpone(task.id);
  });
}

function closed(deps: TaskActionsDeps, id: TaskId, signal?: AbortSignal): Promise<TaskRecord> {
  const { replica } = deps;
  return new Promise((resolve, reject) => {
    const end = (outcome: Promise<TaskRecord>): void => {
      stopWatching();
      signal?.removeEventListener("abort", stopWaiting);
      outcome.then(resolve, reject);
    };
    const stopWaiting = (): void => end(recordOf(deps, id));
    const stopWatching = replica.watch(id, (record) => {
      if (isFinished(record)) end(Promise.resolve(record));
    });
    // A finished task can still be live while an update from another node is being merged.
    const published = replica.live(id)?.published;
    if (published === undefined || isFinished(published) || signal?.aborted === true) stopWaiting();
    else signal?.addEventListener("abort", stopWaiting);
  });
}

function isFinished({ decided, forced }: TaskRecord): boolean {
  return decided.value.phase === "CLOSED" || forced;
}

async function cancelUnlessClosed(
  deps: TaskActionsDeps,
  id: TaskId,
  revisions: Revisions,
): Promise<void> {
  try {
    await cancel(deps, id, revisions, "removed");
  } catch (error) {
    const hasEnded = deps.replica.live(id) === undefined;
    if (!(error instanceof BlanketError && error.code === "TRANSITION_ILLEGAL" && hasEnded)) {
      throw error;
    }
  }
}

/** The error for a cancelled task whose processes may still be running. */
function whyUnremovable(members: Members, record: TaskRecord): BlanketError | undefined {
  const { value, spec } = record.decided;
  if (value.phase === "OPEN" && spec.progress !== undefined && !record.forced) {
    return outcomeUndecided(record.id, "some of its members have not stopped");
  }
  if (value.phase !== "CLAIMED") return undefined;
  const undecided = members.whyUndecided(votersOf(record));
  return undecided === undefined
    ? ownerUnavailable(members, record.id, value.owner)
    : outcomeUndecided(record.id, undecided);
}

function ownerUnavailable(members: Members, id: TaskId, owner: NodeId): BlanketError {
  const node = members.nameOf(owner);
  const problem = members.isAlive(owner) ? "cannot write to its disk" : "is unreachable";
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `${id} is running on ${node}, which ${problem}, and will be stopped when that node recovers; \`blanket rm --force ${id.slice(0, 8)}\` removes its record now.`,
    { id, node },
  );
}

function outcomeUndecided(id: TaskId, reason: string): BlanketError {
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `${id} is cancelled, but its outcome cannot be decided now: ${reason}; \`blanket rm --force ${id.slice(0, 8)}\` removes its record now.`,
    { id },
  );
}
