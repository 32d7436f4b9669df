import { shortIdDigits, type NodeId } from "../../core/ids.ts";
import { suits } from "../../core/placement/eligible.ts";
import type { Host, TimeLimit } from "../../core/placement/host.ts";
import { type KeptRoom, mayBackfill } from "../../core/placement/kept-room.ts";
import type { WorkerGroup } from "../../core/placement/why.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { fitOf, type Room, withoutHold } from "../../core/resources/room.ts";
import type { Needs } from "../../core/spec/needs.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { Replica } from "../replica/replica.ts";

/** The room that a live node has said it keeps, for a task or gang that still waits. */
export interface AnnouncedRoom {
  readonly node: NodeId;
  readonly nodeName: string;
  readonly record: TaskRecord;
  /** These two go through the running tasks, on their first call. */
  host(): Host;
  kept(): KeptRoom;
}

export interface KeptRooms {
  list(): readonly AnnouncedRoom[];
  limitOf(spec: TaskSpec): TimeLimit;
}

export interface KeptReasonDeps {
  readonly replica: Pick<Replica, "live">;
  readonly members: { time(): number };
  readonly keptRooms: KeptRooms;
}

/**
 * Decides what kept room means for this task. A group gets `keptFor` if nothing else stops the task
 * there, and loses its hold if the task may use the room.
 */
export function withKeptRoom(
  deps: KeptReasonDeps,
  record: TaskRecord,
  needs: Needs,
  groups: readonly WorkerGroup[],
): readonly WorkerGroup[] {
  return groups.map((group) => {
    const { room, free, node } = group;
    if (!room?.heldFor || free === 0 || !suits(group, needs) || !isHeld(needs, room)) return group;
    const announced = deps.keptRooms.list().find(({ nodeName }) => nodeName === node);
    if (announced === undefined || mayUse(deps, record, needs, announced))
      return { ...group, room: withoutHold(room) };
    return { ...group, keptFor: nameFor(deps, record, announced.record) };
  });
}

function isHeld(needs: Needs, room: Room): boolean {
  const fit = fitOf(needs, room);
  return fit === "held" || (fit === "now" && room.isSlotHeld === true);
}

function mayUse(
  { keptRooms, members }: KeptReasonDeps,
  { id, decided: { spec } }: TaskRecord,
  needs: Needs,
  room: AnnouncedRoom,
): boolean {
  const { priority, member } = spec;
  if (room.record.id === id || room.record.id === member?.group) return true;
  if (priority > room.record.decided.spec.priority) return true;
  const task = { needs, priority, limit: keptRooms.limitOf(spec) };
  return mayBackfill(room.kept(), task, members.time());
}

/**
 * A restricted token reads this too, also in the reasons of the task's groups, and must not learn
 * the ids of other types' tasks.
 */
function nameFor(deps: KeptReasonDeps, record: TaskRecord, other: TaskRecord): string {
  const { type } = other.decided.spec;
  const isVisible = withGroups(deps, record).every(({ decided }) => decided.spec.type === type);
  return isVisible ? `task ${other.id.slice(0, shortIdDigits)}` : "a task that is ahead of it";
}

/** The task, its group, that group's group, and so on. */
export function withGroups(deps: KeptReasonDeps, record: TaskRecord): readonly TaskRecord[] {
  const { member } = record.decided.spec;
  const group = member && deps.replica.live(member.group)?.working;
  return group ? [record, ...withGroups(deps, group)] : [record];
}
