import type { TaskId } from "../../core/ids.ts";
import { leavesAt } from "../../core/task/leaves-at.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";
import type { Members } from "../membership/members.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import type { Replica } from "../replica/replica.ts";
import { isArchivedHere } from "./archive-task.ts";
import type { Collector } from "./collect.ts";

interface ExpiredKeysDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly members: Members;
  readonly presenter: TaskPresenter;
  readonly collector: Collector;
}

/** A key whose task is past its retention creates a new task with the same id. */
export interface ExpiredKeys {
  dropPredecessor(next: TaskRecord): Promise<void>;
  dropIfExpired(id: TaskId, isInTheWay: (there: TaskRecord) => boolean): Promise<void>;
  hasPlace(received: TaskRecord): Promise<boolean>;
  isSuperseded(received: TaskRecord): Promise<boolean>;
}

export function createExpiredKeys(deps: ExpiredKeysDeps): ExpiredKeys {
  return {
    dropPredecessor: (next) => dropPredecessor(deps, next),
    dropIfExpired: (id, isInTheWay) => dropIfExpired(deps, id, isInTheWay),
    hasPlace: (received) => hasPlace(deps, received),
    isSuperseded: (received) => isSuperseded(deps, received),
  };
}

/**
 * Once a key's task has left, the key makes another one under the same id. A node that still has
 * the one before drops it before it votes on the next, or hears of it.
 */
function dropPredecessor(deps: ExpiredKeysDeps, next: TaskRecord): Promise<void> {
  return dropIfExpired(deps, next.id, (there) => numberOf(there) !== numberOf(next));
}

/** Drops a key's task whose time is over; one that can't be kept stays unless it is in the way. */
async function dropIfExpired(
  deps: ExpiredKeysDeps,
  id: TaskId,
  isInTheWay: (there: TaskRecord) => boolean,
): Promise<void> {
  const { replica, members, collector } = deps;
  const now = members.time();
  const isOver = (): boolean => replica.isOver(id, now);
  // Whoever collects it now would take a vote on the next one along.
  if (!isOver() && !collector.isDeleting(id)) return;
  await collector.collect([id], isOver, isInTheWay);
}

/**
 * Whether what was heard of a task can be taken in now. The task before it of its key may be
 * leaving, and be packed for hours: nobody waits for that, and a comparison brings the new one.
 */
async function hasPlace(deps: ExpiredKeysDeps, heard: TaskRecord): Promise<boolean> {
  const { replica, members, collector, ports } = deps;
  const { id, decided } = heard;
  if (decided.spec.key === undefined) return true;
  if (collector.isDeleting(id)) return false;
  if (!replica.isOver(id, members.time())) return true;
  const there = await replica.fetch(id);
  if (there === undefined || !isArchivedHere(deps, there)) return true;
  if (numberOf(there) !== numberOf(heard)) {
    dropPredecessor(deps, heard).catch((error: unknown) =>
      ports.log.warn("an old task could not be collected", {
        task: id,
        reason: errorMessage(error),
      }),
    );
  }
  return false;
}

/** Whether another node still tells of a key's task that has left, and the key has another here. */
async function isSuperseded(
  { replica, members }: ExpiredKeysDeps,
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
