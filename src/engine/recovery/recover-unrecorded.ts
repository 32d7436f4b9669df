import type { TaskId } from "../../core/ids.ts";
import type { JournalEntry } from "../../core/journal.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import { sleep } from "../../core/sleep.ts";
import { errorMessage, type EngineContext, type UnrecordedAttempts } from "../context.ts";
import {
  recoverAttempt,
  recoverStray,
  type AttemptDeps,
  type RecoverDeps,
} from "./recover-attempt.ts";

/** The voters may be away; they are asked again after this, growing. */
const askAgainMs = { first: 500, most: 10_000 };

/**
 * Notes what this node has started of tasks of which its disk has no good record, or one from
 * before: others may have filled in what was damaged, and not have heard of the claim.
 */
export function noteUnrecorded(
  { replica, unrecorded }: EngineContext,
  journal: readonly (readonly [TaskId, number, JournalEntry])[],
): void {
  for (const [id, attempt, entry] of journal) {
    const value = replica.live(id)?.working.decided.value;
    const isOlder = value !== undefined && value.n < attempt;
    if (!isOlder && !replica.damaged.has(id)) continue;
    const others = unrecorded.get(id)?.entries ?? [];
    unrecorded.set(id, { entries: new Map([...others, [attempt, entry]]), isAsked: false });
  }
}

/**
 * Has the voters of such a task say what stands, and finds out what became of its attempts. Nothing
 * is claimed of it before. To be called whenever there is a record of the task.
 */
export async function recoverUnrecorded(deps: RecoverDeps, id: TaskId): Promise<void> {
  const { unrecorded, ports } = deps.context;
  const starts = unrecorded.get(id);
  if (starts === undefined || starts.isAsked) return;
  starts.isAsked = true;
  let pauseMs = askAgainMs.first;
  while (!(await hasRecovered(deps, id, starts))) {
    await sleep(ports.clock, pauseMs);
    // Where the store was read anew this is told elsewhere.
    if (unrecorded.get(id) !== starts) return;
    pauseMs = Math.min(pauseMs * 2, askAgainMs.most);
  }
  if (unrecorded.get(id) !== starts) return;
  unrecorded.delete(id);
  deps.picker.reconsider(id);
}

/**
 * Whether an end that the keeper tells is of such an attempt. It is not taken yet: the keeper
 * remembers it until it is asked.
 */
export function isUnrecorded({ context, runs }: AttemptDeps, id: TaskId, attempt: number): boolean {
  return context.unrecorded.get(id)?.entries.has(attempt) === true && !runs.has(id, attempt);
}

/** False where voters, keeper or store don't answer now. */
async function hasRecovered(
  deps: RecoverDeps,
  id: TaskId,
  { entries }: UnrecordedAttempts,
): Promise<boolean> {
  const { replica, options, ports } = deps.context;
  try {
    if (!(await isReadUpTo(deps.context, id, Math.max(...entries.keys())))) return false;
    for (const [attempt, entry] of entries) {
      if (deps.runs.has(id, attempt)) continue;
      const task = replica.live(id);
      const value = task?.working.decided.value;
      const isOwn = isClaimedBy(value, options.nodeId) && value.n === attempt;
      if (task === undefined || !isOwn) await recoverStray(deps, id, attempt, entry);
      else await recoverAttempt(deps, task, new Map([[`${id}/${attempt}`, entry]]));
    }
    return true;
  } catch (error) {
    const reason = errorMessage(error);
    ports.log.warn("what became of an attempt is not known yet", { task: id, reason });
    return false;
  }
}

/** Whether the record knows of that attempt, or its voters do not either. */
async function isReadUpTo(
  { replica, decisions }: EngineContext,
  id: TaskId,
  attempt: number,
): Promise<boolean> {
  const task = replica.live(id);
  if (task === undefined || task.working.decided.value.n >= attempt) return true;
  const { kind } = await decisions.decide(task, { command: { kind: "read" } });
  return kind === "decided" || kind === "collected";
}
