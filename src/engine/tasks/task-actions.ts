import { BlanketError } from "../../core/errors.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { givenUpReason } from "../../core/task/lost-owner.ts";
import { votersOf, type TaskRecord } from "../../core/task/record.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Decisions } from "../consensus/decisions.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Runs } from "../execution/runs.ts";
import type { Members } from "../membership/members.ts";
import type { StartGate } from "../query/start-gate.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import type { KeyedSubmitter } from "../submission/submit-keyed.ts";
import { decideChange, gone, illegal, liveTask, recordOf, refusePending } from "./change-task.ts";

interface TaskActionsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly pendingSubmissions: PendingSubmissions;
  readonly members: Members;
  readonly decisions: Decisions;
  readonly runs: Runs;
  readonly startGate: StartGate;
  readonly picker: Picker;
  readonly keyedSubmitter: KeyedSubmitter;
}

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

/** Between TERM and KILL for what is dropped: its type may be gone, or not be here. */
const givenUpGraceMs = 10_000;

export function createTaskActions(deps: TaskActionsDeps): TaskActions {
  return {
    cancel: async (id, isForced = false) =>
      isForced && isHeld(deps, id) ? giveUp(deps, id) : cancel(deps, id),
    replace: (id, make) => replace(deps, id, make),
    remove: (id, isForced = false) => remove(deps, id, isForced),
    expire: (task) => expire(deps, task),
    closed: (id, signal) => closed(deps, id, signal),
  };
}

async function cancel(
  deps: TaskActionsDeps,
  id: TaskId,
  action: "cancelled" | "removed" = "cancelled",
): Promise<TaskRecord> {
  const task = await liveTask(deps, id, action);
  const before = task.working.decided.value;
  // Where nothing can be decided, that is said once more.
  const isHeldHere = isHeld(deps, id);
  if (before.phase !== "CLAIMED" || !before.stop || isHeldHere) {
    const at = deps.ports.clock.now();
    await decideChange(deps, task, { kind: "cancel", at }, action);
  }
  const { value } = task.working.decided;
  if (value.phase !== "CLAIMED") return closed(deps, id);
  if (value.owner === deps.options.nodeId) deps.runs.stop(id, value.n);
  return closedUnlessAway(deps, task, value.owner);
}

/**
 * An owner that is away ends the task once it is back, and one that can't store the end, or have it
 * decided, tells it later: whoever asked is not kept waiting.
 */
async function closedUnlessAway(
  deps: TaskActionsDeps,
  task: LiveTask,
  owner: NodeId,
): Promise<TaskRecord> {
  const { members, replica } = deps;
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
    return await closed(deps, id, away.signal);
  } finally {
    for (const stop of stops) stop();
  }
}

function isHeld(deps: TaskActionsDeps, id: TaskId): boolean {
  if (deps.pendingSubmissions.has(id)) return true;
  const task = deps.replica.live(id);
  return task !== undefined && deps.startGate.heldReason(task.working) !== undefined;
}

async function replace<T extends object>(
  deps: TaskActionsDeps,
  id: TaskId,
  make: (given: TaskRecord) => Promise<T>,
): Promise<T> {
  const inPlace = await withPending(deps, id, async (draft) => {
    // It is on this node alone, and must not be lost where the other one can't be made.
    const made = await make(draft);
    await dropPending(deps, draft);
    return made;
  });
  return inPlace ?? make(await giveUp(deps, id));
}

/** By its voters where these can decide; else by this node's word, which all others take over. */
async function giveUp(deps: TaskActionsDeps, id: TaskId): Promise<TaskRecord> {
  const { replica, decisions, ports } = deps;
  const pending = await withPending(deps, id, (draft) => dropPending(deps, draft));
  if (pending !== undefined) return pending;
  const task = replica.live(id);
  if (task === undefined) return recordOf(deps, id);
  if (!isHeld(deps, id)) throw illegal(task.working, "given up");
  endWhatRuns(deps, task);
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
  deps.picker.withdraw(id);
  const record = { ...task.working, forced: true };
  await replica.commit(task, record);
  return record;
}

async function remove(deps: TaskActionsDeps, id: TaskId, isForced: boolean): Promise<TaskRecord> {
  const { replica, ports, members } = deps;
  if (!isForced) refusePending(deps, id, "removed");
  const pending = await withPending(deps, id, (draft) => dropPending(deps, draft));
  if (pending !== undefined) return pending;
  const task = replica.live(id);
  const reason = task === undefined ? undefined : deps.startGate.heldReason(task.working);
  if (task !== undefined && isForced && reason !== undefined) endWhatRuns(deps, task);
  else if (task !== undefined) await cancelUnlessClosed(deps, id);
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
  deps: TaskActionsDeps,
  id: TaskId,
  work: (draft: TaskRecord) => Promise<T>,
): Promise<T | undefined> {
  const { keyedSubmitter, pendingSubmissions } = deps;
  if (!pendingSubmissions.has(id)) return undefined;
  return keyedSubmitter.withKeyLock(id, async () =>
    pendingSubmissions.has(id) ? work(await recordOf(deps, id)) : undefined,
  );
}

async function dropPending(
  { pendingSubmissions, ports }: TaskActionsDeps,
  draft: TaskRecord,
): Promise<TaskRecord> {
  await ports.store.write(pendingSubmissions.drop(draft.id));
  return { ...draft, forced: true };
}

/** Also what an earlier identity of this node started. */
function endWhatRuns({ ports }: TaskActionsDeps, { id, working }: LiveTask): void {
  const { value } = working.decided;
  if (value.phase === "CLAIMED") ports.runner.stop(id, value.n, givenUpGraceMs);
}

function expire(deps: TaskActionsDeps, task: LiveTask): void {
  const { clock, log } = deps.ports;
  const { rev } = task.working.decided.value;
  const command = { kind: "expire", at: clock.now(), rev } as const;
  decideChange(deps, task, command, "expired").catch((error: unknown) => {
    log.warn("a task could not be expired", { task: task.id, error });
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

async function cancelUnlessClosed(deps: TaskActionsDeps, id: TaskId): Promise<void> {
  try {
    await cancel(deps, id, "removed");
  } catch (error) {
    const hasEnded = deps.replica.live(id) === undefined;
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
