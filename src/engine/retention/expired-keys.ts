import type { TaskId } from "../../core/ids.ts";
import { leavesAt } from "../../core/task/leaves-at.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { errorMessage, type EngineContext } from "../context.ts";
import { isArchivedHere } from "./archive-task.ts";
import { collectTasks } from "./collect.ts";

/**
 * Once a key's task has left, the key makes another one under the same id. A node that still has
 * the one before drops it before it votes on the next, or hears of it.
 */
export function dropExpiredKey(context: EngineContext, next: TaskRecord): Promise<void> {
  return dropOver(context, next.id, (there) => numberOf(there) !== numberOf(next));
}

/** Drops a key's task whose time is over; one that can't be kept stays unless it is in the way. */
export async function dropOver(
  context: EngineContext,
  id: TaskId,
  isInTheWay: (there: TaskRecord) => boolean,
): Promise<void> {
  const { replica, members, deletionLocks } = context;
  const now = members.time();
  const isOver = (): boolean => replica.isOver(id, now);
  // Whoever collects it now would take a vote on the next one along.
  if (!isOver() && !deletionLocks.isBusy(id)) return;
  await collectTasks(context, [id], isOver, isInTheWay);
}

/**
 * Whether what was heard of a task can be taken in now. The task before it of its key may be
 * leaving, and be packed for hours: nobody waits for that, and a comparison brings the new one.
 */
export async function hasPlace(context: EngineContext, heard: TaskRecord): Promise<boolean> {
  const { replica, members, deletionLocks, ports } = context;
  const { id, decided } = heard;
  if (decided.spec.key === undefined) return true;
  if (deletionLocks.isBusy(id)) return false;
  if (!replica.isOver(id, members.time())) return true;
  const there = await replica.fetch(id);
  if (there === undefined || !isArchivedHere(context, there)) return true;
  if (numberOf(there) !== numberOf(heard)) {
    dropExpiredKey(context, heard).catch((error: unknown) =>
      ports.log.warn("an old task could not be collected", {
        task: id,
        reason: errorMessage(error),
      }),
    );
  }
  return false;
}

/** Whether another node still tells of a key's task that has left, and the key has another here. */
export async function isExpiredKey(
  { replica, members }: EngineContext,
  heard: TaskRecord,
): Promise<boolean> {
  const { value, spec } = heard.decided;
  const hasLeft = value.phase === "CLOSED" && leavesAt(heard) < members.time();
  if (spec.key === undefined || !hasLeft || replica.rows.get(heard.id) === undefined) return false;
  const known = await replica.fetch(heard.id);
  return known !== undefined && numberOf(known) !== numberOf(heard);
}

/** Of the tasks that a key has made one after the other, each has its own. */
export function numberOf({ origin, boot, seq }: TaskRecord): string {
  return `${origin}/${boot}/${seq}`;
}
