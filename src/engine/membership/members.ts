import type { Hash, NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { agreesOnMembers } from "../../core/membership/contact.ts";
import { shortNodeId } from "../../core/membership/member.ts";
import { isAlive } from "../../core/membership/precedence.ts";
import type { Membership } from "../../core/membership/state.ts";
import type { SeenMember } from "../../core/membership/view.ts";
import { rendezvousOrder } from "../../core/placement/rank.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { describeNoQuorum } from "../../core/register/no-quorum.ts";
import { quorum } from "../../core/register/value.ts";
import { fitOf } from "../../core/resources/room.ts";
import { sleep } from "../../core/sleep.ts";
import { needsKey, type Needs } from "../../core/spec/needs.ts";
import type { Clock } from "../../ports/clock.ts";
import { awaitQuorum } from "../base/await-quorum.ts";
import { clusterTime } from "./cluster-time.ts";
import { couldRun, groupsFor, isFenced } from "./could-run.ts";
import { createMemberView, type MemberView } from "./member-view.ts";
import { storeRecords } from "./record-rpc.ts";
import type { Rpc } from "./rpc.ts";
import { createVoterChoice, type VoterChoice } from "./voter-choice.ts";

/** This node's view of the cluster: which members are alive, what they can run, and RPC to them. */
export interface Members extends VoterChoice {
  readonly rpc: Rpc;
  /** All known members, including this node and those that are dead, have left or were removed. */
  all(): readonly SeenMember[];
  find(id: NodeId): SeenMember | undefined;
  /** Increases whenever a member joins, leaves, or changes its status or description. */
  version(): number;
  /** Calls `listener` whenever `version` increases. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void;
  /** Whether every other member, if any, has left or was permanently removed. */
  isAlone(): boolean;
  /** True for alive and suspect members, and always for this node. */
  isAlive(id: NodeId): boolean;
  /** How long the node has been unreachable; undefined if it is alive. */
  awayMs(id: NodeId): number | undefined;
  /** How much longer the node's absence counts as a restart: Infinity if alive, 0 if removed. */
  expectedForMs(id: NodeId): number;
  /** The other members that are alive, or whose absence still counts as a restart. */
  expected(): readonly SeenMember[];
  isRetired(id: NodeId): boolean;
  /** Whether the node, which may be this one, is being evacuated or is temporary. */
  isLeaving(id: NodeId): boolean;
  /** Whether the node has the setting `sleeps`. It is ignored if no member stays on. */
  sleeps(id: NodeId): boolean;
  /** The members that sleep and are off now, except those that were removed. */
  asleep(): readonly SeenMember[];
  /** Puts the nodes that sleep last, and otherwise keeps the order. */
  sleepersLast(nodes: readonly NodeId[]): readonly NodeId[];
  /**
   * Whether another node reports that it cannot write to its store. Always false for this node,
   * whose own report may be out of date.
   */
  isStoreless(id: NodeId): boolean;
  /** Whether every permanent member is alive, ignoring those that have left or were removed. */
  areAllAlive(): boolean;
  /** The number of members that make `areAllAlive` false, except those that sleep. */
  unreachableCount(): number;
  /**
   * Whether all members are alive and this node has the lowest id. Selects a single node to do work
   * for the whole cluster.
   */
  isFirstOfAll(): boolean;
  /** The node for which `isFirstOfAll` holds, if any. */
  firstOfAll(): NodeId | undefined;
  /**
   * Whether a member was stopped without being drained. It may be a newer voter of any record, or
   * have a newer copy, so nothing is taken over until it is back or removed.
   */
  isAnyStopped(): boolean;
  /** False if a live peer may know of a member that this node has not heard of. */
  isListComplete(): boolean;
  /** The other members that are alive. */
  others(): readonly NodeId[];
  /** Cluster time in Unix milliseconds: the median clock, counting unreachable members too. */
  time(): number;
  nameOf(id: NodeId): string;
  /** Looks up a member by name or full id. */
  idOf(name: string): NodeId | undefined;
  /** Whether this node may claim tasks. */
  mayClaim(): boolean;
  /** The live nodes that could run a task with these needs, whether or not they are busy. */
  eligible(needs: Needs, also?: "syncing"): readonly NodeId[];
  /** The eligible nodes that have not fenced off the type, or all of them if each one has. */
  preferred(needs: Needs): readonly NodeId[];
  /**
   * The node that is expected to claim a new task: another one with a free worker and room, unless
   * the `ahead` tasks that are being created will take those. Otherwise the first by rank.
   */
  runnerFor(id: string, needs: Needs, ahead?: number, holder?: NodeId): NodeId | undefined;
  /** Sorts nodes by expected response time, shortest first. */
  quickestFirst(nodes: readonly NodeId[]): readonly NodeId[];
  /** A phrase that says why these voters have no quorum; undefined if a quorum is alive. */
  whyUndecided(voters: readonly NodeId[]): string | undefined;
  /**
   * Stores the record on one other node, if any is alive. Several members may have just died and
   * still count as alive. So if the first does not respond, this tries all the others at once, and
   * then retries with those that still respond to probes.
   */
  copy(record: TaskRecord): Promise<void>;
}

export interface MembersDeps extends Pick<Members, "rpc" | "version" | "onChange"> {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly hash: Hash;
  /** The current state; undefined until the membership loop has started. */
  membership(): Membership | undefined;
  isRelayed(id: NodeId): boolean;
}

interface State {
  readonly deps: MembersDeps;
  readonly startedAt: number;
  readonly view: MemberView;
  /** By needs. Any change to a member replaces the list that is the key. */
  readonly eligible: WeakMap<readonly SeenMember[], Map<string, readonly NodeId[]>>;
  /** Likewise. Until the next change, time can only take members out of this list. */
  readonly expected: WeakMap<readonly SeenMember[], readonly SeenMember[]>;
}

export function createMembers(deps: MembersDeps): Members {
  const { self, clock, rpc, version, onChange } = deps;
  const state: State = {
    deps,
    startedAt: clock.monotonic(),
    view: createMemberView(() => deps.membership()),
    eligible: new WeakMap(),
    expected: new WeakMap(),
  };
  const firstOfAll = (): NodeId | undefined =>
    areAllAlive(state) ? currentMembers(state).toSorted()[0] : undefined;
  return {
    ...createVoterChoice({ ...deps, view: state.view }),
    rpc,
    all: () => all(state),
    find: (id) => known(state).get(id),
    version,
    onChange,
    isAlone: () => present(state).every(({ member }) => member.id === self),
    isAlive: (id) => isNodeAlive(state, id),
    awayMs: (id) => awayMs(state, id),
    expectedForMs: (id) => expectedForMs(state, id),
    expected: () => expected(state),
    isRetired: (id) => known(state).get(id)?.status === "retired",
    isLeaving: (id) => known(state).get(id)?.member.leaving === true,
    sleeps: state.view.sleeps,
    asleep: () => asleep(state),
    sleepersLast: (nodes) => sleepersLast(state, nodes),
    isStoreless: (id) => id !== self && known(state).get(id)?.member.storeless === true,
    areAllAlive: () => areAllAlive(state),
    unreachableCount: () =>
      currentMembers(state).filter((id) => !isNodeAlive(state, id) && !state.view.sleeps(id))
        .length,
    isFirstOfAll: () => firstOfAll() === self,
    firstOfAll,
    isAnyStopped: () =>
      all(state).some(
        ({ status, member }) => status === "left" && !member.temporary && !member.leaving,
      ),
    isListComplete() {
      const membership = deps.membership();
      return others(state).every((peer) => membership && agreesOnMembers(membership, peer));
    },
    others: () => others(state),
    time: () => clusterTime(clock, all(state)),
    nameOf: (id) => nameOf(state, id),
    idOf(name) {
      const named = all(state).filter(({ member }) => member.id === name || member.name === name);
      // A machine that lost its disk returns with the same name and a new id. Prefer the live one.
      return (named.find((seen) => isAlive(seen)) ?? named[0])?.member.id;
    },
    mayClaim() {
      if (deps.membership()?.end === "retired") return false;
      const own = known(state).get(self)?.member;
      return own === undefined || (!own.cordoned && !own.syncing);
    },
    eligible: (needs, also) => eligible(state, needs, also),
    preferred: (needs) => preferred(state, needs),
    runnerFor: (id, needs, ahead = 0, holder) => runnerFor(state, id, needs, ahead, holder),
    quickestFirst: (nodes) => quickestFirst(state, nodes),
    whyUndecided: (voters) => whyUndecided(state, voters),
    copy: (record) => copy(state, record),
  };
}

function all(state: State): readonly SeenMember[] {
  return [...known(state).values()];
}

function present(state: State): readonly SeenMember[] {
  return state.view.present();
}

function known(state: State): ReadonlyMap<NodeId, SeenMember> {
  return state.view.byId();
}

function isNodeAlive(state: State, id: NodeId): boolean {
  return id === state.deps.self || isAlive(known(state).get(id));
}

function awayMs(state: State, id: NodeId): number | undefined {
  if (isNodeAlive(state, id)) return undefined;
  // An unknown node has been unreachable at least since this node started.
  return state.deps.clock.monotonic() - (known(state).get(id)?.statusSince ?? state.startedAt);
}

function expectedForMs(state: State, id: NodeId): number {
  if (known(state).get(id)?.status === "retired") return 0;
  return Math.max(0, limits.briefAbsenceMsMax - (awayMs(state, id) ?? -Infinity));
}

function expected(state: State): readonly SeenMember[] {
  const key = present(state);
  const members = (state.expected.get(key) ?? all(state)).filter(
    ({ member: { id } }) => id !== state.deps.self && expectedForMs(state, id) > 0,
  );
  state.expected.set(key, members);
  return members;
}

function areAllAlive(state: State): boolean {
  return currentMembers(state).every((id) => isNodeAlive(state, id));
}

/** All members except those that are temporary, have left or were permanently removed. */
function currentMembers(state: State): readonly NodeId[] {
  return present(state)
    .filter(({ member }) => member.temporary === undefined)
    .map(idOfSeen);
}

function others(state: State): readonly NodeId[] {
  return present(state)
    .filter(isAlive)
    .map(idOfSeen)
    .filter((id) => id !== state.deps.self);
}

function nameOf(state: State, id: NodeId): string {
  return known(state).get(id)?.member.name ?? `an unknown node (${shortNodeId(id)})`;
}

function eligible(state: State, needs: Needs, also?: "syncing"): readonly NodeId[] {
  const members = present(state);
  const cache = state.eligible.get(members) ?? new Map<string, readonly NodeId[]>();
  const key = needsKey(needs) + (also ?? "");
  const ids = cache.get(key) ?? members.filter((seen) => couldRun(seen, needs, also)).map(idOfSeen);
  state.eligible.set(members, cache.set(key, ids));
  return ids;
}

function preferred(state: State, needs: Needs): readonly NodeId[] {
  const nodes = eligible(state, needs);
  const open = nodes.filter((id) => !isFenced(known(state).get(id), needs));
  return open.length > 0 ? open : nodes;
}

function runnerFor(
  state: State,
  id: string,
  needs: Needs,
  ahead: number,
  holder: NodeId | undefined,
): NodeId | undefined {
  const { self, hash } = state.deps;
  const nodes = preferred(state, needs);
  let freeWorkers = 0;
  const free = nodes.filter((node) => {
    const seen = node === self ? undefined : known(state).get(node);
    const groups = seen === undefined ? [] : groupsFor(seen, needs);
    const group = groups.find((one) => one.free > 0 && fitOf(needs, one.room) === "now");
    freeWorkers += group?.free ?? 0;
    return group !== undefined;
  });
  const best = freeWorkers > ahead ? free : nodes;
  return best.find((node) => node === holder) ?? rendezvousOrder(hash, id, best)[0];
}

function asleep(state: State): readonly SeenMember[] {
  return all(state).filter(({ member: { id }, status }) => {
    return state.view.sleeps(id) && !isNodeAlive(state, id) && status !== "retired";
  });
}

function sleepersLast({ view }: State, nodes: readonly NodeId[]): readonly NodeId[] {
  return nodes.toSorted((a, b) => Number(view.sleeps(a)) - Number(view.sleeps(b)));
}

/** Shorter round trips count as equal, so the number of outstanding requests decides the order. */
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

function whyUndecided(state: State, voters: readonly NodeId[]): string | undefined {
  const unreachable = voters.filter((voter) => !isNodeAlive(state, voter));
  if (voters.length - unreachable.length >= quorum(voters.length)) return undefined;
  if (!voters.some((voter) => known(state).has(voter))) {
    return "its voters are unreachable (this node has a new identity)";
  }
  const names = (isRemoved: boolean): readonly string[] =>
    unreachable
      .filter((voter) => (known(state).get(voter)?.status === "retired") === isRemoved)
      .map((voter) => nameOf(state, voter));
  return describeNoQuorum(voters.length, { removed: names(true), unreachable: names(false) });
}

/** Rounds of requests for a copy before a task is accepted without one. */
const copyTries = 5;
/** A request fails at once while a peer reconnects, or has yet to confirm isolation. */
const copyPauseMs = 100;

async function copy(state: State, record: TaskRecord): Promise<void> {
  const store = async (node: NodeId): Promise<boolean> => {
    const { ids, gone } = await storeRecords(state.deps.rpc, node, [record]);
    return ids.length + gone.length > 0;
  };
  const keepers = (): readonly NodeId[] =>
    others(state).filter((node) => known(state).get(node)?.member.temporary === undefined);
  const [first, ...rest] = sleepersLast(state, keepers());
  if (first === undefined || (await store(first))) return;
  let targets: readonly NodeId[] = rest;
  for (let tries = 1; tries < copyTries; tries += 1) {
    if (tries > 1) await sleep(state.deps.clock, copyPauseMs);
    if ((await awaitQuorum(targets, 1, store)).length > 0) return;
    targets = keepers().filter((node) => known(state).get(node)?.status === "alive");
    if (targets.length === 0) return;
  }
}

function idOfSeen({ member }: SeenMember): NodeId {
  return member.id;
}
