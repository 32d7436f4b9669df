import { backoffMs } from "../../core/backoff.ts";
import { liveTry } from "../../core/gang/gang.ts";
import { type Contender, lineUp, type Standing } from "../../core/gang/lineup.ts";
import { poolShortfall } from "../../core/gang/pool.ts";
import { holdersOf, type Seat, seatOf } from "../../core/gang/seat.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { hasHome } from "../../core/placement/accounts.ts";
import { isPermitted } from "../../core/pool/pool.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { gpuThousandthsOf } from "../../core/resources/resources.ts";
import type { GangTry } from "../../core/spec/gang-try.ts";
import { gangOf } from "../../core/spec/kinds.ts";
import { needsOf } from "../../core/spec/needs.ts";
import { ownerAwayMs } from "../../core/task/lost-owner.ts";
import { restraintOn } from "../../core/task/restraint.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Workers } from "../execution/workers.ts";
import { lacksData } from "../health/absent-data.ts";
import { lacksDirectory } from "../health/explain-health.ts";
import { leftBy } from "../health/left-to-others.ts";
import { couldRunIfAlive } from "../membership/could-run.ts";
import { type GpusLeftDeps, gpusLeftFor } from "../membership/gpu-cap.ts";
import type { Members } from "../membership/members.ts";
import type { DataIndex } from "../replica/data-index.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";

interface GangsDeps extends GpusLeftDeps {
  readonly ports: Pick<EnginePorts, "hash" | "clock" | "random">;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly dataIndex: DataIndex;
  readonly members: Members;
  readonly workers: Workers;
}

/** What a gang still lacks. */
export interface Vacancies {
  /** The members that no node has claimed, by rank. */
  readonly members: readonly TaskId[];
  /** The nodes that may claim one of them. There are none until all have their permits. */
  readonly nodes: readonly NodeId[];
  /** Whether another member has been claimed. */
  readonly hasBegun: boolean;
}

/** This node's view of the gangs that wait to start. @see docs/protocol.md#gangs */
export interface Gangs {
  /** The gangs whose current try has neither started nor been stopped. */
  waiting(): readonly TaskRecord[];
  /** Undefined unless the gang waits to start, and may do so now. */
  standingOf(gang: TaskId): Standing | undefined;
  /** Undefined unless the gang is assembling. */
  vacanciesOf(gang: TaskId, assumesPermits?: boolean): Vacancies | undefined;
  /** Whether some members have been claimed for a while, and no node claims the others. */
  isStalled(gang: TaskId): boolean;
  /** Whether the task is a member of a gang that is not assembling. */
  holdsBack(task: TaskRecord): boolean;
  seatOf(member: TaskRecord | undefined): Seat;
  /** Call this when the standings may have changed. */
  invalidate(): void;
}

/**
 * How long the first claims wait for the others. It grows, because an external worker claims
 * without a plan, and would claim and release without pause.
 */
const stallBackoffMs = { first: 5_000, max: 300_000 };

/** The claims of a gang when they last changed, and when they will have stalled (monotonic). */
type Stalls = WeakMap<LiveTask, { readonly claims: string; readonly dueAt: number }>;

export function createGangs(deps: GangsDeps): Gangs {
  const stalls: Stalls = new WeakMap();
  let standings: ReadonlyMap<TaskId, Standing> | undefined;
  let version = deps.members.version();
  function standingOf(gang: TaskId): Standing | undefined {
    // A node that takes work again picks a task before `invalidate` is called.
    if (version !== deps.members.version()) standings = undefined;
    version = deps.members.version();
    standings ??= lineUp(waiting(deps).flatMap((each) => contenderOf(deps, each) ?? []));
    return standings.get(gang);
  }
  return {
    waiting: () => waiting(deps),
    standingOf,
    vacanciesOf: (gang, assumesPermits = false) =>
      vacanciesOf(deps, gang, standingOf(gang), assumesPermits),
    isStalled: (gang) => isStalled(deps, stalls, gang),
    holdsBack({ decided }) {
      const gang = gangOf(decided.spec);
      return gang !== undefined && standingOf(gang)?.kind !== "assembling";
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
  const seats = records.map((member) => seatIn(deps, member));
  const eligible = nodesFor(deps, record, records);
  const holders = holdersOf(seats, gang.refused);
  return {
    id,
    createdAt,
    priority: decided.spec.priority,
    pool: decided.spec.concurrency?.pool,
    isCapped: isCapped(deps, record, gang),
    size: seats.length,
    eligible,
    returning: eligible.length < seats.length ? countReturning(deps, record) : 0,
    claimed: eligible.filter((node) => holders.includes(node)).length,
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
    .filter((node) => !lacksDirectory(deps, gang, node) && !isPausing(node))
    .filter((node) => !lacksData(deps, gang.decided.spec, node));
  const withHome = nodes.filter((node) => hasHome(members.find(node)?.member, needs));
  return withHome.length < ranks.length ? nodes : withHome;
}

function countReturning({ members }: GangsDeps, { decided }: TaskRecord): number {
  const needs = needsOf(decided.spec);
  return members.all().filter((seen) => {
    const { id, syncing } = seen.member;
    const awayMs = members.awayMs(id);
    const isReturning = awayMs === undefined ? syncing : awayMs < ownerAwayMs;
    return isReturning && !members.isRetired(id) && couldRunIfAlive(seen, needs, "syncing");
  }).length;
}

function isCapped(deps: GangsDeps, record: TaskRecord, gang: GangTry): boolean {
  const gpus = claimsOf(deps, gang).open.length * gpuThousandthsOf(record.decided.spec.resources);
  return gpus > 0 && gpus > gpusLeftFor(deps, deps.replica.rows.ownerOf(record));
}

function seatIn({ members }: GangsDeps, member: TaskRecord | undefined): Seat {
  const bootOf = (node: NodeId): number => members.find(node)?.member.boot ?? 0;
  return seatOf(member, { awayMs: members.awayMs, bootOf });
}

/** A worker has a member from the moment when this node proposes the claim. */
function claimsOf({ options, replica, workers }: GangsDeps, { members }: GangTry) {
  const holders: NodeId[] = [];
  const open: TaskRecord[] = [];
  const own = new Set(workers.list().map(({ task }) => task));
  for (const record of members.flatMap((id) => replica.live(id)?.published ?? [])) {
    const { value } = record.decided;
    if (own.has(record.id)) holders.push(options.nodeId);
    if (value.phase === "CLAIMED") holders.push(value.owner);
    else if (value.phase === "OPEN" && !own.has(record.id)) open.push(record);
  }
  return { holders, open };
}

function vacanciesOf(
  deps: GangsDeps,
  id: TaskId,
  standing: Standing | undefined,
  assumesPermits: boolean,
): Vacancies | undefined {
  const decided = deps.replica.live(id)?.published?.decided;
  const gang = decided && liveTry(decided);
  if (gang === undefined || standing?.kind !== "assembling") return undefined;
  const { holders, open } = claimsOf(deps, gang);
  const rule = decided?.spec.concurrency;
  const pool = rule && deps.named.get("pool", rule.pool);
  const hasPermits =
    assumesPermits || !rule || open.every((record) => pool && isPermitted(pool, record));
  return {
    members: open.map((record) => record.id),
    nodes: hasPermits ? standing.nodes.filter((node) => !holders.includes(node)) : [],
    hasBegun: holders.length > 0,
  };
}

function isStalled(deps: GangsDeps, stalls: Stalls, id: TaskId): boolean {
  const { ports, replica } = deps;
  const task = replica.live(id);
  const gang = task?.published && liveTry(task.published.decided);
  if (task === undefined || gang === undefined) return false;
  const seats = gang.members.map((member) => seatIn(deps, replica.live(member)?.published));
  const holders = holdersOf(seats, gang.refused);
  const attempts = seats.map((seat, rank) =>
    holders[rank] && "attempt" in seat ? seat.attempt : 0,
  );
  if (!attempts.includes(0) || attempts.every((attempt) => attempt === 0)) return false;
  const claims = `${gang.number} ${attempts.join()}`;
  const now = ports.clock.monotonic();
  const known = stalls.get(task);
  if (known?.claims === claims) return now >= known.dueAt;
  // Two gangs that hold each other's nodes must not both let go at once, and then do it again.
  const waitMs = backoffMs(stallBackoffMs, Math.max(...attempts) - 1) * (1 + ports.random.float());
  stalls.set(task, { claims, dueAt: now + waitMs });
  return false;
}
