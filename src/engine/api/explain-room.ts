// The parts of `why` that are about kept room.

import type { TaskCause } from "../../core/causes.ts";
import type { NodeId } from "../../core/ids.ts";
import type { Blocker, KeptForOther, Why } from "../../core/placement/explanation.ts";
import { fits, type Occupant } from "../../core/placement/host.ts";
import { advisedTimeoutMs, deadlineFor, outlookOf } from "../../core/placement/kept-room.ts";
import { mayPreempt } from "../../core/placement/preemption.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import { isGang } from "../../core/spec/kinds.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { typeOfTask, whyOutlastsNode } from "../execution/wall-time.ts";
import { workerGroups, type WorkerGroupsDeps } from "../execution/worker-groups.ts";
import { type ExplainHealthDeps, whyAvoided } from "../health/explain-health.ts";
import type { Health } from "../health/health.ts";
import type { Gangs } from "../query/gangs.ts";
import {
  type AnnouncedRoom,
  type KeptRooms,
  withGroups,
  withKeptRoom,
} from "../query/kept-reason.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import type { Replica } from "../replica/replica.ts";
import { neverPreempted } from "../submission/check-gpus.ts";

export interface ExplainRoomDeps extends WorkerGroupsDeps, Pick<ExplainHealthDeps, "dataIndex"> {
  readonly replica: Replica;
  readonly health: Health;
  readonly gangs: Gangs;
  readonly keptRooms: KeptRooms;
  readonly presenter: TaskPresenter;
}

/** The room that is kept for the task, for its gang, or for one of its members at any depth. */
export function keptRoomOf(deps: ExplainRoomDeps, asked: TaskRecord): Pick<Why, "keptRoom"> {
  const { id } = gangOrSelf(deps, asked);
  const all = deps.keptRooms.list().toSorted((a, b) => (a.nodeName < b.nodeName ? -1 : 1));
  const task = all.find(({ record }) =>
    withGroups(deps, record).some((each) => each.id === id),
  )?.record;
  if (task === undefined) return {};
  const outlooks = all
    .filter(({ record }) => record.id === task.id)
    .flatMap((room) => outlookOn(deps, room) ?? []);
  if (outlooks.every(({ blockers }) => blockers.length === 0)) return {};
  // A gang may keep fewer nodes than it lacks, and two nodes may briefly keep room for one task.
  const lacking = deps.gangs.vacanciesOf(task.id)?.members.length ?? 1;
  const times = outlooks.map(({ startsBy }) => startsBy);
  const startsBy = outlooks.length < lacking ? Infinity : Math.max(...times);
  const nodes = outlooks.map(({ node, blockers }) => ({ node, blockers }));
  return { keptRoom: { task: task.id, nodes, startsBy: timeOrNull(startsBy) } };
}

/** Set if only preemptible tasks are in a gang's way on this node. */
export function whyPreemptsLater(
  deps: ExplainRoomDeps,
  asked: TaskRecord,
  node: NodeId,
): string | undefined {
  const { id, decided } = gangOrSelf(deps, asked);
  if (!isGang(decided.spec)) return undefined;
  const room = deps.keptRooms.list().find((each) => each.node === node && each.record.id === id);
  if (room === undefined || fits(room.host(), room.kept().task.needs)) return undefined;
  const outlook = outlookOf(room.host(), room.kept(), deps.members.time());
  if (outlook?.blockers.length !== 0) return undefined;
  return "will stop preemptible tasks for it, once all its nodes have room";
}

function gangOrSelf({ replica }: ExplainRoomDeps, record: TaskRecord): TaskRecord {
  const { member } = record.decided.spec;
  return (member?.gang && replica.live(member.group)?.working) ?? record;
}

function outlookOn(deps: ExplainRoomDeps, room: AnnouncedRoom) {
  const outlook = outlookOf(room.host(), room.kept(), deps.members.time());
  if (outlook === undefined) return undefined;
  // A task without a grace period of its own has that of its type.
  const knowsGraces = [...outlook.blockers, ...outlook.victims].every(({ id }) => {
    const spec = deps.replica.live(id)?.working.decided.spec;
    return spec !== undefined && (spec.killGraceMs ?? typeOfTask(deps.ports, spec)) !== undefined;
  });
  return {
    node: room.nodeName,
    blockers: outlook.blockers.flatMap((each) => blockerOf(deps, room, each) ?? []),
    startsBy: knowsGraces ? outlook.startsBy : Infinity,
  };
}

/** Has only fields that `privateTask` shows to everyone. */
function blockerOf(
  deps: ExplainRoomDeps,
  room: AnnouncedRoom,
  occupant: Occupant,
): Blocker | undefined {
  const record = deps.replica.live(occupant.id)?.working;
  if (record === undefined) return undefined;
  const { type } = record.decided.spec;
  const specs = withGroups(deps, record).map(({ decided }) => decided.spec);
  return {
    id: record.id,
    name: specs.find((spec) => spec.type === type && spec.name !== undefined)?.name ?? null,
    type,
    owner: deps.replica.rows.ownerOf(record),
    startedAt: timeOrNull(occupant.startedAt ?? Infinity),
    deadline: timeOrNull(deadlineFor(room.kept(), occupant)),
  };
}

/** The start of the year 10000, which RFC 3339 cannot express. */
const endOfTimes = 253_402_300_800_000;

function timeOrNull(unixMs: number): string | null {
  return unixMs < endOfTimes ? rfc3339(unixMs) : null;
}

/** The nodes on which the task would start, if they did not keep room for another. */
export function keptForOthersOf(
  deps: ExplainRoomDeps,
  next: TaskRecord,
): Pick<Why, "keptForOthers"> {
  const record = gangOrSelf(deps, next);
  if (!waitsForRoom(deps, record)) return {};
  const { spec } = record.decided;
  const needs = needsOf(spec);
  const groups = withKeptRoom(deps, record, needs, workerGroups(deps, needs));
  const keptForOthers = deps.keptRooms
    .list()
    .filter(({ nodeName }) => groups.some(({ node, keptFor }) => node === nodeName && keptFor))
    .filter(({ node }) => deps.members.eligible(needs).includes(node))
    .filter(({ node }) => !whyAvoided(deps, record, node) && !whyOutlastsNode(deps, record, node))
    .map((room) => waysInto(deps, room, spec));
  return keptForOthers.length > 0 ? { keptForOthers } : {};
}

const roomCauses = new Set<TaskCause | null>(["slots-busy", "resources-busy"]);

function waitsForRoom({ gangs, presenter }: ExplainRoomDeps, record: TaskRecord): boolean {
  if (isGang(record.decided.spec)) return gangs.standingOf(record.id)?.kind === "assembling";
  const { cause, group } = presenter.show(record);
  return group === null && roomCauses.has(cause);
}

function waysInto(deps: ExplainRoomDeps, room: AnnouncedRoom, spec: TaskSpec): KeptForOther {
  const kept = room.kept();
  const type = typeOfTask(deps.ports, spec);
  const other = { node: room.nodeName, task: room.record.id };
  // A pack's timeout counts for each item and each retry, and it cannot be preemptible.
  if (type === undefined || spec.member?.pack)
    return { ...other, timeout: null, preemptible: false };
  const graceMs = spec.killGraceMs ?? type.killGraceMs;
  const timeoutMs = advisedTimeoutMs(kept, graceMs, deps.members.time());
  const mayRestart = !neverPreempted(spec) && (!type.forbidsRetries || type.preemptible === true);
  const asVictim = { priority: spec.priority, isPreemptible: mayRestart };
  return {
    ...other,
    timeout: timeoutMs === undefined ? null : timeoutMs / 1_000,
    preemptible: kept.canPreempt && mayPreempt(kept.task, asVictim),
  };
}
