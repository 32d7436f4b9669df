import type { NodeId } from "../../core/ids.ts";
import type { Host } from "../../core/placement/host.ts";
import { keepRoom, type KeptRoom, untilLast } from "../../core/placement/kept-room.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isGang } from "../../core/spec/kinds.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { Gangs } from "../query/gangs.ts";
import type { AnnouncedRoom, KeptRooms } from "../query/kept-reason.ts";
import type { StartGate } from "../query/start-gate.ts";
import { announcedKeeps, type HostsDeps, liveHost } from "./hosts.ts";
import { isCleanupOfVictim } from "./terms.ts";
import { timeLimitOf } from "./time-limit.ts";

interface KeptRoomsDeps extends HostsDeps {
  readonly gangs: Gangs;
  readonly startGate: StartGate;
}

/** Reads what the nodes have announced, because this node plans only the tasks in its queues. */
export function createKeptRooms(deps: KeptRoomsDeps): KeptRooms {
  return {
    list: () => announcedRooms(deps),
    limitOf: (spec) => timeLimitOf(deps, spec),
  };
}

function announcedRooms(deps: KeptRoomsDeps): readonly AnnouncedRoom[] {
  const byTask = Map.groupBy(announcedKeeps(deps), ([, { id }]) => id);
  return [...byTask].flatMap(([id, keeps]) => {
    const record = deps.replica.live(id)?.working;
    const nodes = keeps.map(([node]) => node);
    if (record === undefined) return [];
    if (isGang(record.decided.spec)) return roomsOfGang(deps, record, nodes);
    const isWaiting = deps.startGate.stateOf(record) === "WAITING";
    return isWaiting ? nodes.map((node) => announcedRoom(deps, record, node)) : [];
  });
}

function roomsOfGang(deps: KeptRoomsDeps, record: TaskRecord, nodes: readonly NodeId[]) {
  const { members = [], nodes: vacant = [] } = deps.gangs.vacanciesOf(record.id) ?? {};
  if (members.length === 0) return [];
  const rooms = nodes
    .filter((node) => vacant.includes(node))
    .map((node) => announcedRoom(deps, record, node));
  const until = () =>
    untilLast(
      rooms.map((each) => each.kept()),
      members.length,
    );
  return rooms.map((room) => ({ ...room, kept: () => ({ ...room.kept(), until: until() }) }));
}

function announcedRoom(deps: KeptRoomsDeps, record: TaskRecord, node: NodeId): AnnouncedRoom {
  const { spec } = record.decided;
  const gang = isGang(spec) ? record.id : undefined;
  const owner = deps.replica.rows.ownerOf(record);
  const task = { needs: needsOf(spec), priority: spec.priority, owner, gang };
  const canPreempt = !isCleanupOfVictim(deps, spec);
  let host: Host | undefined;
  let kept: KeptRoom | undefined;
  const room: AnnouncedRoom = {
    node,
    nodeName: deps.members.nameOf(node),
    record,
    host: () => (host ??= liveHost(deps, node)),
    kept: () => (kept ??= keepRoom(room.host(), task, canPreempt, deps.members.time())),
  };
  return room;
}
