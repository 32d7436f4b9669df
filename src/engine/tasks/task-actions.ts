import { BlanketError } from "../../core/errors.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { givenUpReason } from "../../core/task/lost-owner.ts";
import { votersOf, type TaskRecord } from "../../core/task/record.ts";
import type { EngineContext } from "../context.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Runs } from "../execution/runs.ts";
import type { Members } from "../membership/members.ts";
import { heldReason } from "../query/held-reason.ts";
import type { LiveTask } from "../replica/replica.ts";
import {
  decideChange,
  gone,
  illegal,
  liveTask,
  recordOf,
  refusePending,
  type ChangeState,
} from "./change-task.ts";

/** What users do to a task that is there already. Each resolves once it is decided and stored. */
export interface TaskActions {
  /**
   * For a running task: after its processes are gone; where its node is away it stays as it is, or
   * is given up with `isForced`. @throws TRANSITION_ILLEGAL, TASK_UNDECIDED
   */
  cancel(id: TaskId, isForced?: boolean): Promise<TaskRecord>;
  /**
   * Takes a task that is held for lost, whatever its node may still run, and has `make` put another
   * one in its place: the one way in which it may run twice. An ended one stays as it is.
   * @throws TRANSITION_ILLEGAL unless it is held
   */
  replace<T extends object>(id: TaskId, make: (given: TaskRecord) => Promise<T>): Promise<T>;
  /**
   * With `isForced` also one that nothing can be decided about: its record goes all the same.
   * @throws TRANSITION_ILLEGAL for such a one otherwise
   */
  remove(id: TaskId, isForced?: boolean): Promise<TaskRecord>;
  expire(task: LiveTask): void;
  /** Resolves with the record once the task is closed or dropped, or as it is at an abort. */
  closed(id: TaskId, signal?: AbortSignal): Promise<TaskRecord>;
}

interface State extends ChangeState {
  readonly runs: Runs;
}

/** Between TERM and KILL for what is dropped: its type may be gone, or not be here. */
const givenUpGraceMs = 10_000;

export function createTaskActions(context: EngineContext, picker: Picker, runs: Runs): TaskActions {
  const state: State = { context, picker, runs };
  return {
    cancel: async (id, isForced = false) =>
      isForced && isHeld(context, id) ? giveUp(state, id) : cancel(state, id),
    replace: (id, make) => replace(state, id, make),
    remove: (id, isForced = false) => remove(state, id, isForced),
    expire: (task) => expire(state, task),
    closed: (id, signal) => closed(state, id, signal),
  };
}

async function cancel(
  state: State,
  id: TaskId,
  action: "cancelled" | "removed" = "cancelled",
): Promise<TaskRecord> {
  const task = await liveTask(state.context, id, action);
  const before = task.working.decided.value;
  // Where nothing can be decided, that is said once more.
  const isHeldHere = isHeld(state.context, id);
  if (before.phase !== "CLAIMED" || !before.stop || isHeldHere) {
    const at = state.context.ports.clock.now();
    await decideChange(state, task, { kind: "cancel", at }, action);
  }
  const { value } = task.working.decided;
  if (value.phase !== "CLAIMED") return closed(state, id);
  if (value.owner === state.context.options.nodeId) state.runs.stop(id, value.n);
  return closedUnlessAway(state, task, value.owner);
}

/**
 * An owner that is away ends the task once it is back, and one that can't store the end, or have it
 * decided, tells it later: whoever asked is not kept waiting.
 */
async function closedUnlessAway(state: State, task: LiveTask, owner: NodeId): Promise<TaskRecord> {
  const { members, replica } = state.context;
  const { id } = task;
  const away = new AbortController();
  const look = (): void => {
    const { working } = replica.live(id) ?? task;
    const isUndecided = members.whyUndecided(votersOf(working)) !== undefined;
    if (isUndecided || !members.isAlive(owner) || members.isStoreless(owner)) away.abort();
  };
  const stops = [members.onChange(look), replica.watch(id, look)];
  look();
  try {
    return await closed(state, id, away.signal);
  } finally {
    for (const stop of stops) stop();
  }
}

function isHeld(context: EngineContext, id: TaskId): boolean {
  if (context.pendingSubmissions.has(id)) return true;
  const task = context.replica.live(id);
  return task !== undefined && heldReason(context, task.working) !== undefined;
}

async function replace<T extends object>(
  state: State,
  id: TaskId,
  make: (given: TaskRecord) => Promise<T>,
): Promise<T> {
  const { context } = state;
  const inPlace = await withPending(context, id, async (draft) => {
    // It is on this node alone, and must not be lost where the other one can't be made.
    const made = await make(draft);
    await dropPending(context, draft);
    return made;
  });
  return inPlace ?? make(await giveUp(state, id));
}

/** By its voters where these can decide; else by this node's word, which all others take over. */
async function giveUp(state: State, id: TaskId): Promise<TaskRecord> {
  const { context } = state;
  const { replica, decisions, ports } = context;
  const pending = await withPending(context, id, (draft) => dropPending(context, draft));
  if (pending !== undefined) return pending;
  const task = replica.live(id);
  if (task === undefined) return recordOf(state.context, id);
  if (!isHeld(context, id)) throw illegal(task.working, "given up");
  endWhatRuns(state, task);
  const { value } = task.working.decided;
  const outcome = { kind: "lost", at: ports.clock.now(), reason: givenUpReason } as const;
  const result =
    value.phase === "CLAIMED"
      ? await decisions.decide(task, {
          command: { kind: "giveup", n: value.n, why: "lost", outcome },
          amend: (record) => ({ ...record, forced: true }),
        })
      : undefined;
  if (result?.kind === "decided" && result.applied) return result.record;
  state.picker.withdraw(id);
  const record = { ...task.working, forced: true };
  await replica.commit(task, record);
  return record;
}

async function remove(state: State, id: TaskId, isForced: boolean): Promise<TaskRecord> {
  const { context } = state;
  const { replica, ports, members } = context;
  if (!isForced) refusePending(context, id, "removed");
  const pending = await withPending(context, id, (draft) => dropPending(context, draft));
  if (pending !== undefined) return pending;
  const task = replica.live(id);
  const reason = task === undefined ? undefined : heldReason(context, task.working);
  if (task !== undefined && isForced && reason !== undefined) endWhatRuns(state, task);
  else if (task !== undefined) await cancelUnlessClosed(state, id);
  const found = await replica.revive(id);
  if (found === undefined) throw gone(id);
  const { value } = found.working.decided;
  if (value.phase === "CLAIMED" && !isForced) {
    replica.rest(found);
    const undecided = members.whyUndecided(votersOf(found.working));
    throw undecided === undefined
      ? ownerAway(members, id, value.owner)
      : endUndecided(id, undecided);
  }
  const isGivenUp = value.phase !== "CLOSED";
  const record = { ...found.working, removed: true, forced: found.working.forced || isGivenUp };
  await replica.commit(found, record);
  await ports.files.remove(id);
  return record;
}

/**
 * Works on a submission that waits for its key. Undefined where that has just been decided: it may
 * have another task elsewhere, which nobody asked to give up.
 */
async function withPending<T>(
  context: EngineContext,
  id: TaskId,
  work: (draft: TaskRecord) => Promise<T>,
): Promise<T | undefined> {
  const { keyLocks, pendingSubmissions } = context;
  if (!pendingSubmissions.has(id)) return undefined;
  return keyLocks.run(id, async () =>
    pendingSubmissions.has(id) ? work(await recordOf(context, id)) : undefined,
  );
}

async function dropPending(
  { pendingSubmissions, ports }: EngineContext,
  draft: TaskRecord,
): Promise<TaskRecord> {
  await ports.store.write(pendingSubmissions.drop(draft.id));
  return { ...draft, forced: true };
}

/** Also what an earlier identity of this node started. */
function endWhatRuns({ context: { ports } }: State, { id, working }: LiveTask): void {
  const { value } = working.decided;
  if (value.phase === "CLAIMED") ports.runner.stop(id, value.n, givenUpGraceMs);
}

function expire(state: State, task: LiveTask): void {
  const { clock, log } = state.context.ports;
  const { rev } = task.working.decided.value;
  const command = { kind: "expire", at: clock.now(), rev } as const;
  decideChange(state, task, command, "expired").catch((error: unknown) => {
    log.warn("a task could not be expired", { task: task.id, error });
    state.picker.postpone(task.id);
  });
}

function closed(state: State, id: TaskId, signal?: AbortSignal): Promise<TaskRecord> {
  const { replica } = state.context;
  return new Promise((resolve, reject) => {
    const end = (outcome: Promise<TaskRecord>): void => {
      stopWatching();
      signal?.removeEventListener("abort", stopWaiting);
      outcome.then(resolve, reject);
    };
    const stopWaiting = (): void => end(recordOf(state.context, id));
    const stopWatching = replica.watch(id, (record) => {
      if (isOver(record)) end(Promise.resolve(record));
    });
    // One that has ended may still be in memory, where another node tells of it just now.
    const published = replica.live(id)?.published;
    if (published === undefined || isOver(published) || signal?.aborted === true) stopWaiting();
    else signal?.addEventListener("abort", stopWaiting);
  });
}

function isOver({ decided, forced }: TaskRecord): boolean {
  return decided.value.phase === "CLOSED" || forced;
}

async function cancelUnlessClosed(state: State, id: TaskId): Promise<void> {
  try {
    await cancel(state, id, "removed");
  } catch (error) {
    const hasEnded = state.context.replica.live(id) === undefined;
    if (!(error instanceof BlanketError && error.code === "TRANSITION_ILLEGAL" && hasEnded)) {
      throw error;
    }
  }
}

function ownerAway(members: Members, id: TaskId, owner: NodeId): BlanketError {
  const node = members.nameOf(owner);
  const problem = members.isAlive(owner) ? "can't store anything now" : "is away";
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `${id} runs on ${node}, which ${problem}: it is stopped once that is over; \`blanket rm --force ${id.slice(0, 8)}\` removes its record now.`,
    { id, node },
  );
}

function endUndecided(id: TaskId, reason: string): BlanketError {
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `${id} is cancelled, and its end can't be decided now: ${reason}; \`blanket rm --force ${id.slice(0, 8)}\` removes its record now.`,
    { id },
  );
}
