import { type Requirements, supports } from "../../core/features.ts";
import type { Hash, NodeId, TaskId } from "../../core/ids.ts";
import { shortNodeId } from "../../core/membership/member.ts";
import { isAlive } from "../../core/membership/precedence.ts";
import type { Membership } from "../../core/membership/state.ts";
import { seenMembers, type SeenMember } from "../../core/membership/view.ts";
import { hasTags, type Needs } from "../../core/placement/eligible.ts";
import { rendezvousOrder } from "../../core/placement/rank.ts";
import { quorum } from "../../core/register/value.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { Clock } from "../../ports/clock.ts";
import { awaitQuorum } from "../base/await-quorum.ts";
import { clockOffsetMs, clusterTime } from "./cluster-time.ts";
import { storeRecords } from "./record-rpc.ts";
import type { Rpc } from "./rpc.ts";

/**
 * Who is there, what they can do, and how to ask them: what the other loops know of the cluster.
 */
export interface Members {
  readonly rpc: Rpc;
  /** All that are known, this node and those that are gone included. */
  all(): readonly SeenMember[];
  find(id: NodeId): SeenMember | undefined;
  /** Grows whenever anybody came, went, or has something else to say. */
  version(): number;
  /** Calls back at each such change, until the returned function is called. */
  onChange(listener: () => void): () => void;
  /** No other node belongs to the cluster, but for those that left. */
  isAlone(): boolean;
  /** Counts as there; this node always is. */
  isAlive(id: NodeId): boolean;
  /** How long it has not been there, in milliseconds; undefined while it is. */
  awayMs(id: NodeId): number | undefined;
  isRetired(id: NodeId): boolean;
  /** Whether it says that it can't store anything now; what this node says of itself may be old. */
  isStoreless(id: NodeId): boolean;
  /** Whether nobody is away who may come back. */
  areAllThere(): boolean;
  /** Whether all members are there, and the id of this one is the lowest: one does it for all. */
  isFirstOfAll(): boolean;
  /** The others that are there. */
  others(): readonly NodeId[];
  /** Unix milliseconds by the clocks of most, also of those that have gone since. */
  time(): number;
  nameOf(id: NodeId): string;
  /** By name or id. */
  idOf(name: string): NodeId | undefined;
  /** Whether this node may claim tasks. */
  mayClaim(): boolean;
  /** Who is there and could run a task with these needs, busy or not. */
  eligible(needs: Needs): readonly NodeId[];
  /** Another node with a free worker that a new task may be given to at once. */
  runnerFor(id: TaskId, needs: Needs): NodeId | undefined;
  /**
   * Voters for a task: this node and two others where three are fit, else this node alone
   * (PROTOCOL section 5).
   */
  votersFor(id: TaskId, required: Requirements, without: ReadonlySet<NodeId>): readonly NodeId[];
  /** Those from whom an answer is likely to come first, before the others. */
  quickestFirst(nodes: readonly NodeId[]): readonly NodeId[];
  /** Another node that may decide about a task in the place of this one. */
  heirOf(id: TaskId, required: Requirements): NodeId | undefined;
  /** Why these voters can't decide now, as a phrase; undefined where enough of them are there. */
  whyUndecided(voters: readonly NodeId[]): string | undefined;
  /** Puts the record on another node's disk, where one is there. */
  copy(record: TaskRecord): Promise<void>;
}

/** How long a node is there before it is made a voter, and how far its clock may be off. */
const fitAfterMs = 3_000;
const clockOffMsMax = 2_000;

export interface MembersDeps extends Pick<Members, "rpc" | "version" | "onChange"> {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly hash: Hash;
  /** As of now; undefined before the membership is started. */
  membership(): Membership | undefined;
}

interface State {
  readonly deps: MembersDeps;
  readonly startedAt: number;
  /** As of `seenIn`. */
  byId: ReadonlyMap<NodeId, SeenMember>;
  seenIn: Membership | undefined;
}

export function createMembers(deps: MembersDeps): Members {
  const { self, clock, rpc, version, onChange } = deps;
  const state: State = {
    deps,
    startedAt: clock.monotonic(),
    byId: new Map(),
    seenIn: undefined,
  };
  return {
    rpc,
    all: () => all(state),
    find: (id) => known(state).get(id),
    version,
    onChange,
    isAlone: () =>
      all(state).every(({ member, status }) => {
        return member.id === self || status === "left" || status === "retired";
      }),
    isAlive: (id) => isThere(state, id),
    awayMs: (id) => awayMs(state, id),
    isRetired: (id) => known(state).get(id)?.status === "retired",
    isStoreless: (id) => id !== self && known(state).get(id)?.member.storeless === true,
    areAllThere: () => areAllThere(state),
    isFirstOfAll: () => areAllThere(state) && staying(state).toSorted()[0] === self,
    others: () => others(state),
    time: () => clusterTime(clock, all(state)),
    nameOf: (id) => nameOf(state, id),
    idOf(name) {
      const named = all(state).filter(({ member }) => member.id === name || member.name === name);
      // A machine that lost its disk came back under its name as another member.
      return (named.find((seen) => isAlive(seen)) ?? named[0])?.member.id;
    },
    mayClaim() {
      const own = known(state).get(self)?.member;
      return own === undefined || (!own.cordoned && !own.syncing);
    },
    eligible: (needs) => eligible(state, needs),
    runnerFor: (id, needs) => runnerFor(state, id, needs),
    votersFor: (id, required, without) => votersFor(state, id, required, without),
    quickestFirst: (nodes) => quickestFirst(state, nodes),
    heirOf: (id, required) => fitFor(state, id, required, new Set())[0],
    whyUndecided: (voters) => whyUndecided(state, voters),
    copy: (record) => copy(state, record),
  };
}

function all(state: State): readonly SeenMember[] {
  return [...known(state).values()];
}

function known(state: State): ReadonlyMap<NodeId, SeenMember> {
  const now = state.deps.membership();
  if (now !== undefined && now !== state.seenIn) {
    state.byId = new Map(seenMembers(now).map((seen) => [seen.member.id, seen]));
    state.seenIn = now;
  }
  return state.byId;
}

function isThere(state: State, id: NodeId): boolean {
  return id === state.deps.self || isAlive(known(state).get(id));
}

function awayMs(state: State, id: NodeId): number | undefined {
  if (isThere(state, id)) return undefined;
  // One that was never heard of has been away since this node began to listen, at least.
  return state.deps.clock.monotonic() - (known(state).get(id)?.statusSince ?? state.startedAt);
}

function areAllThere(state: State): boolean {
  return staying(state).every((id) => isThere(state, id));
}

/** All but those that said goodbye, or were removed. */
function staying(state: State): readonly NodeId[] {
  return all(state)
    .filter(({ status }) => status !== "retired" && status !== "left")
    .map(idOfSeen);
}

function others(state: State): readonly NodeId[] {
  return all(state)
    .filter(isAlive)
    .map(idOfSeen)
    .filter((id) => id !== state.deps.self);
}

function nameOf(state: State, id: NodeId): string {
  return known(state).get(id)?.member.name ?? `a node that is not known here (${shortNodeId(id)})`;
}

function eligible(state: State, needs: Needs): readonly NodeId[] {
  return all(state)
    .filter((seen) => couldRun(seen, needs))
    .map(idOfSeen);
}

function runnerFor(state: State, id: TaskId, needs: Needs): NodeId | undefined {
  const { self, hash } = state.deps;
  const free = eligible(state, needs).filter(
    (node) => (known(state).get(node)?.vitals?.free ?? 0) > 0,
  );
  return rendezvousOrder(
    hash,
    id,
    free.filter((node) => node !== self),
  )[0];
}

function votersFor(
  state: State,
  id: TaskId,
  required: Requirements,
  without: ReadonlySet<NodeId>,
): readonly NodeId[] {
  const { self } = state.deps;
  const [second, third] = fitFor(state, id, required, without);
  return second === undefined || third === undefined ? [self] : [self, second, third];
}

/** Below this round trip two nodes are equally near: what counts is how much each has to do. */
const nearMs = 5;

function quickestFirst(state: State, nodes: readonly NodeId[]): readonly NodeId[] {
  const { self, rpc } = state.deps;
  const waitOf = (node: NodeId): number => {
    if (node === self) return 0;
    const seen = known(state).get(node);
    if (!isAlive(seen)) return Number.MAX_VALUE;
    return (rpc.openCalls(node) + 1) * Math.max(nearMs, seen?.rttMs ?? nearMs);
  };
  return nodes
    .map((node) => ({ node, waitMs: waitOf(node) }))
    .toSorted((a, b) => a.waitMs - b.waitMs)
    .map(({ node }) => node);
}

/** The others that may vote on a task, the first ones first. */
function fitFor(
  state: State,
  id: TaskId,
  required: Requirements,
  without: ReadonlySet<NodeId>,
): readonly NodeId[] {
  const { self, hash } = state.deps;
  const fit = all(state)
    .filter((seen) => isFit(state.deps, seen) && supports(required, seen.member.features))
    .map(idOfSeen);
  const chosen = fit.filter((node) => node !== self && !without.has(node));
  return rendezvousOrder(hash, id, chosen);
}

function isFit({ self, clock }: MembersDeps, seen: SeenMember): boolean {
  const { member, statusSince, isConnected } = seen;
  if (member.id === self) return true;
  const isSteady = isAlive(seen) && clock.monotonic() - statusSince >= fitAfterMs;
  const offMs = clockOffsetMs(clock, seen);
  const isInTime = offMs !== undefined && Math.abs(offMs) <= clockOffMsMax;
  return isSteady && isConnected && isInTime && !member.syncing;
}

function whyUndecided(state: State, voters: readonly NodeId[]): string | undefined {
  const away = voters.filter((voter) => !isThere(state, voter));
  if (voters.length - away.length >= quorum(voters.length)) return undefined;
  if (!voters.some((voter) => known(state).has(voter))) {
    return "its voters are not reachable (this node has a new identity)";
  }
  const names = away.map((voter) => nameOf(state, voter)).join(", ");
  return voters.length === 1
    ? `its only voter is away (${names})`
    : `${away.length} of its ${voters.length} voters are away (${names})`;
}

/** How often others are asked for a copy before a task is accepted without one. */
const copyTries = 5;

/**
 * One that has it is enough. Several may have gone a moment ago, and still count as there: where
 * the first does not answer all others are asked at once, and then again whoever answers pings.
 */
async function copy(state: State, record: TaskRecord): Promise<void> {
  const store = async (node: NodeId): Promise<boolean> => {
    const { ids, gone } = await storeRecords(state.deps.rpc, node, [record]);
    return ids.length + gone.length > 0;
  };
  const [first, ...rest] = others(state);
  if (first === undefined || (await store(first))) return;
  let asked: readonly NodeId[] = rest;
  for (let tries = 1; tries < copyTries; tries += 1) {
    if ((await awaitQuorum(asked, 1, store)).length > 0) return;
    asked = others(state).filter((node) => known(state).get(node)?.status === "alive");
  }
}

function idOfSeen({ member }: SeenMember): NodeId {
  return member.id;
}

function couldRun(seen: SeenMember, needs: Needs): boolean {
  const { member } = seen;
  const { type, tags } = needs;
  if (!isAlive(seen) || member.cordoned || member.syncing) return false;
  if (member.types[type] === undefined || !supports(needs, member.features)) return false;
  return member.groups.some((group) => group.slots > 0 && hasTags(tags, new Set(group.tags)));
}
