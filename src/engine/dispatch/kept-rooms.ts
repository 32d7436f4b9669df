import type { NodeId } from "../../core/ids.ts";
import type { Host } from "../../core/placement/host.ts";
import { keepRoom, type KeptRoom } from "../../core/placement/kept-room.ts";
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
    list: () =>
      [...announcedKeeps(deps)].flatMap(([node, { id }]) => {
        const record = deps.replica.live(id)?.working;
        return record && waitsFor(deps, record, node) ? announcedRoom(deps, record, node) : [];
      }),
    limitOf: (spec) => timeLimitOf(deps, spec),
  };
}

function waitsFor(deps: KeptRoomsDeps, record: TaskRecord, node: NodeId): boolean {
  if (!isGang(record.decided.spec)) return deps.startGate.stateOf(record) === "WAITING";
  if (deps.gangs.standingOf(record.id)?.kind !== "assembling") return false;
  const members = deps.replica.rows.membersOf(record.id);
  return !members.findLast((row) => row.bucket === "claimed" && row.node === node);
}

function announcedRoom(deps: KeptRoomsDeps, record: TaskRecord, node: NodeId): AnnouncedRoom {
  const { spec } = record.decided;
  const task = { needs: needsOf(spec), priority: spec.priority };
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
