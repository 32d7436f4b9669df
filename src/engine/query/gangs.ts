import { liveTry } from "../../core/gang/gang.ts";
import { type Contender, lineUp, rankFor, type Standing } from "../../core/gang/lineup.ts";
import { poolShortfall } from "../../core/gang/pool.ts";
import { holdersOf, type Seat, seatOf } from "../../core/gang/seat.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { hasHome } from "../../core/placement/accounts.ts";
import { needsGpus } from "../../core/placement/eligible.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import { needsOf } from "../../core/spec/needs.ts";
import { restraintOn } from "../../core/task/restraint.ts";
import type { StartFacts } from "../../core/task/start-blocker.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { lacksDirectory } from "../health/explain-health.ts";
import { leftBy } from "../health/left-to-others.ts";
import { gpuCapOf } from "../membership/gpu-cap.ts";
import type { Members } from "../membership/members.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";

interface GangsDeps {
  readonly ports: Pick<EnginePorts, "hash">;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly members: Members;
}

/** This node's view of the gangs that wait to start. @see docs/protocol.md#gangs */
export interface Gangs {
  /** The gangs whose current try has neither started nor been stopped. */
  waiting(): readonly TaskRecord[];
  /** Undefined unless the gang waits to start, and may do so now. */
  standingOf(gang: TaskId): Standing | undefined;
  /** The only member of the gang that this node may claim now. */
  memberFor(gang: TaskId): TaskId | undefined;
  /** Undefined if the task is no member of a gang, or is the one that this node may claim. */
  blockerOf(task: TaskRecord): StartFacts["gang"];
  seatOf(member: TaskRecord | undefined): Seat;
  /** Call this when the standings may have changed. */
  invalidate(): void;
}

export function createGangs(deps: GangsDeps): Gangs {
  let standings: ReadonlyMap<TaskId, Standing> | undefined;
  function standingOf(gang: TaskId): Standing | undefined {
    standings ??= lineUp(waiting(deps).flatMap((each) => contenderOf(deps, each) ?? []));
    return standings.get(gang);
  }
  return {
    waiting: () => waiting(deps),
    standingOf,
    memberFor: (gang) => memberFor(deps, gang, standingOf(gang)),
    blockerOf({ id, decided: { spec } }) {
      if (spec.member?.gang === undefined) return undefined;
      const standing = standingOf(spec.member.group);
      if (standing?.kind !== "assembling") return "nowhere";
      return memberFor(deps, spec.member.group, standing) === id ? undefined : "elsewhere";
    },
    seatOf: (member) => seatIn(deps, member),
    invalidate() {
      standings = undefined;
    },
  };
}

/** A group that has members is in the same bucket as the claimed tasks, which are few. */
function waiting({ replica }: GangsDeps): readonly TaskRecord[] {
  return [...replica.rows.bucket("claimed")].flatMap(({ record }) => {
    const gang = record && !record.forced ? liveTry(record.decided) : undefined;
    return record && gang !== undefined && gang.go === undefined ? record : [];
  });
}

function contenderOf(deps: GangsDeps, record: TaskRecord): Contender | undefined {
  const { replica, named, members } = deps;
  const { id, createdAt, decided } = record;
  const gang = liveTry(decided);
  if (gang === undefined || (gang.notBefore ?? 0) > members.time()) return undefined;
  if (decided.value.phase === "OPEN" && decided.value.paused) return undefined;
  if (restraintOn(record, (group) => replica.live(group)?.published)) return undefined;
  if (named.get("pause", decided.spec.type) !== undefined) return undefined;
  if (poolShortfall(decided.spec, (name) => named.get("pool", name))) return undefined;
  const records = gang.members.map((member) => replica.live(member)?.published);
  const isDecidable = (each: TaskRecord | undefined): boolean =>
    each !== undefined && members.whyUndecided(votersOf(each)) === undefined;
  if (![record, ...records].every(isDecidable)) return undefined;
  const needs = needsOf(decided.spec);
  const seats = records.map((member) => seatIn(deps, member));
  return {
    id,
    createdAt,
    needs,
    priority: decided.spec.priority,
    pool: decided.spec.concurrency?.pool,
    cappedOwner: cappedOwnerOf(deps, record),
    size: seats.length,
    eligible: nodesFor(deps, record, records),
    holders: holdersOf(seats, gang.refused),
  };
}

/** A gang uses nodes that lack its person's home only if it has too few others. */
function nodesFor(
  deps: GangsDeps,
  gang: TaskRecord,
  ranks: readonly (TaskRecord | undefined)[],
): readonly NodeId[] {
  const { members } = deps;
  const needs = needsOf(gang.decided.spec);
  const isPausing = (node: NodeId) => ranks.some((rank) => rank && leftBy(members, rank, node));
  const nodes = members
    .preferred(needs)
    .filter((node) => !lacksDirectory(deps, gang, node) && !isPausing(node));
  const withHome = nodes.filter((node) => hasHome(members.find(node)?.member, needs));
  return withHome.length < ranks.length ? nodes : withHome;
}

function cappedOwnerOf(deps: GangsDeps, record: TaskRecord): string | undefined {
  const hasGpus = needsGpus(record.decided.spec);
  return hasGpus && gpuCapOf(deps) !== undefined ? deps.replica.rows.ownerOf(record) : undefined;
}

function seatIn({ members }: GangsDeps, member: TaskRecord | undefined): Seat {
  const bootOf = (node: NodeId): number => members.find(node)?.member.boot ?? 0;
  return seatOf(member, { awayMs: members.awayMs, bootOf });
}

function memberFor(
  { options, replica }: GangsDeps,
  id: TaskId,
  standing: Standing | undefined,
): TaskId | undefined {
  const group = replica.live(id)?.published;
  const members = group && liveTry(group.decided)?.members;
  if (members === undefined || standing?.kind !== "assembling") return undefined;
  const values = members.map((member) => replica.live(member)?.working.decided.value);
  if (values.some((value) => isClaimedBy(value, options.nodeId))) return undefined;
  const isOpen = values.map((value) => value?.phase === "OPEN");
  return members[rankFor(options.nodeId, standing.nodes, isOpen) ?? -1];
}
