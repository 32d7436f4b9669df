import { peerAddressOf } from "../../contract/config/peer-address.ts";
import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { graceMs, isSlow, lagOf } from "../../core/peer/lag.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Random } from "../../ports/random.ts";
import { raceDials, staggerMs } from "./dial-race.ts";
import type { HostLookup } from "./host-lookup.ts";
import { retryDelayMs } from "./retry-delay.ts";

/** Tracks the peers that this node wants a link to, and schedules dials. */
export interface Dialer {
  keepConnected(peer: NodeId | undefined, addresses: readonly string[], hostName?: string): void;
  abandon(peer: NodeId): void;
  addressesOf(peer: NodeId): readonly string[];
  /** Whether the peer is wanted by its id. That is true of members, until they leave. */
  isMember(peer: NodeId): boolean;
  /** For each seed, the node last reached at its address, or null if none has been. */
  seeds(): readonly (NodeId | null)[];
  found(peer: NodeId): void;
  /**
   * Reports a lost link. `isThere` means that the peer may be redialed without backoff, and
   * `wasDialled` that this node had opened the connection.
   */
  lost(peer: NodeId, isThere: boolean, wasDialled: boolean): void;
  stop(): void;
}

interface DialerDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly self: string;
  /** Returns the id of the node at the address, possibly our own. A link may or may not follow. */
  readonly dial: (address: string, signal: AbortSignal) => Promise<NodeId>;
  readonly lookUp: HostLookup;
  /** Returns undefined if no relay reached the peer. */
  readonly dialRelayed: (peer: NodeId, signal: AbortSignal) => Promise<NodeId | undefined>;
  readonly isLinked: (peer: NodeId) => boolean;
  /** Whether the peer's current link leads through a relay. */
  readonly isRelayed: (peer: NodeId) => boolean;
}

interface DialerState extends DialerDeps {
  readonly targets: Map<string, Target>;
  /** Peers whose last link was relayed. It outlasts `abandon`, which also resets stale links. */
  readonly behindRelay: Set<NodeId>;
  readonly stopped: AbortSignal;
}

/** A peer or seed that is dialed until it is linked, and again when the link is lost. */
interface Target {
  readonly key: string;
  /** Undefined for a seed, which stands for the node in `answeredBy`. */
  readonly peer: NodeId | undefined;
  answeredBy: NodeId | undefined;
  addresses: readonly string[];
  readonly named: { readonly host: string; readonly port: number } | undefined;
  /** The other addresses that `named` has resolved to. */
  resolved: readonly string[];
  /** Failed dials since the last link. */
  failures: number;
  /** Direct dials since the current link, which is relayed, was made. */
  upgrades: number;
  dialling: AbortController | undefined;
  stopWaiting: () => void;
}

/**
 * After a disconnect, the node with the higher id waits this long for the other one to dial, if
 * that one had opened the direct connection. Otherwise the other node may be unable to.
 */
const patienceMs = 10_000;
/** Redial if a successful dial has not produced a link within this time. */
const linkDueMs = 10_000;
/** When one missing peer returns, a partition may have healed: redial the rest at this pace. */
const healingEveryMs = 200;
/** A relayed peer is dialled directly this many times less often than a missing one. */
const upgradeSlowdown = 4;
/** A slow node has this many dials in flight. The others look for a free place at this interval. */
const slowDials = { max: 2, everyMs: 1_000 };

/**
 * Retries forever, with backoff and jitter, so that an isolated node or a partitioned cluster
 * reconnects by itself without a storm of dials.
 */
export function createDialer(deps: DialerDeps): Dialer {
  const stopping = new AbortController();
  const state: DialerState = {
    ...deps,
    targets: new Map(),
    behindRelay: new Set(),
    stopped: stopping.signal,
  };
  const { targets, self } = state;
  return {
    keepConnected: (peer, addresses, hostName) => {
      if (peer === self) return;
      // The peer has ranked its addresses so that every kind survives this cut.
      keepConnected(state, peer, addresses.slice(0, limits.peerAddressesMax), hostName);
    },
    abandon(peer) {
      for (const target of targets.values()) {
        if ((target.peer ?? target.answeredBy) !== peer) continue;
        rest(target);
        targets.delete(target.key);
      }
    },
    addressesOf: (peer) => targetsFor(state, peer).flatMap(({ addresses }) => addresses),
    isMember: (peer) => targets.has(peer),
    seeds: () =>
      [...targets.values()]
        .filter(({ peer }) => peer === undefined)
        .map(({ answeredBy }) => answeredBy ?? null),
    found: (peer) => found(state, peer),
    lost(peer, isThere, wasDialled) {
      const isOurTurn = self < peer || wasDialled || state.behindRelay.has(peer);
      for (const target of targetsFor(state, peer)) {
        if (isThere && !(isOurTurn && isSlow(state.clock)))
          attemptAfter(isOurTurn ? 0 : patienceMs, state, target);
        else retry(state, target);
      }
    },
    stop() {
      stopping.abort();
      for (const target of targets.values()) rest(target);
      targets.clear();
    },
  };
}

function keepConnected(
  state: DialerState,
  peer: NodeId | undefined,
  addresses: readonly string[],
  hostName: string | undefined,
): void {
  const key = peer ?? addresses.join();
  const known = state.targets.get(key);
  const isSame = known?.addresses.join() === addresses.join();
  if (isSame && known?.dialling !== undefined) return;
  if (known !== undefined) rest(known);
  const { port } = peerAddressOf(addresses[0] ?? "");
  const target: Target = {
    key,
    peer,
    answeredBy: known?.answeredBy,
    addresses,
    named: hostName === undefined ? undefined : { host: hostName, port },
    resolved: known?.resolved ?? [],
    failures: 0,
    upgrades: 0,
    dialling: undefined,
    stopWaiting: () => undefined,
  };
  state.targets.set(key, target);
  // Seeds are dialled all at once. The head start gives a node that has both families an IPv4 link.
  if (peer === undefined && key.startsWith("/ip6/")) attemptAfter(staggerMs, state, target);
  else void attempt(state, target);
}

/** A target with the peer's id takes precedence over seeds that lead to the same peer. */
function targetsFor({ targets }: DialerState, peer: NodeId): readonly Target[] {
  const own = targets.get(peer);
  if (own !== undefined) return [own];
  return [...targets.values()].filter(({ answeredBy }) => answeredBy === peer);
}

function isMissing({ targets, isLinked }: DialerState, { peer, answeredBy }: Target): boolean {
  const meant = peer ?? answeredBy;
  if (meant === undefined) return true;
  return !isLinked(meant) && (peer !== undefined || !targets.has(meant));
}

function isRelayed(state: DialerState, { peer }: Target): boolean {
  return peer !== undefined && state.isRelayed(peer);
}

function lacksDirectLink(state: DialerState, target: Target): boolean {
  return isMissing(state, target) || isRelayed(state, target);
}

function rest(target: Target): void {
  target.stopWaiting();
  target.dialling?.abort();
  target.dialling = undefined;
}

function attemptAfter(delayMs: number, state: DialerState, target: Target): void {
  rest(target);
  target.stopWaiting = state.clock.after(delayMs, () => void attempt(state, target));
}

async function attempt(state: DialerState, target: Target): Promise<void> {
  if (target.peer === undefined) target.answeredBy ??= linkedMemberAt(state, target.key);
  if (!lacksDirectLink(state, target)) return;
  if (isOverBudget(state))
    return attemptAfter(slowDials.everyMs * (0.5 + state.random.float()), state, target);
  const dialling = new AbortController();
  target.dialling = dialling;
  const answered = await dialAnyRoute(state, target, dialling);
  if (target.dialling !== dialling) return;
  target.dialling = undefined;
  // A member stays: behind another NAT, it can have the same private address as this node.
  const isOwnSeed = target.peer === undefined && target.addresses.length === 0;
  if (isOwnSeed) return void state.targets.delete(target.key);
  if (isRelayed(state, target)) return upgradeLater(state, target);
  if (answered === undefined) return retry(state, target);
  target.answeredBy = answered;
  attemptAfter(linkDueMs + graceMs(lagOf(state.clock)), state, target);
}

/** A join token has addresses that this node cannot reach. It needs none of a linked member. */
function linkedMemberAt({ targets, isLinked }: DialerState, address: string): NodeId | undefined {
  return [...targets.values()].find(
    ({ peer, addresses }) => peer !== undefined && isLinked(peer) && addresses.includes(address),
  )?.peer;
}

function isOverBudget({ clock, targets }: DialerState): boolean {
  if (!isSlow(clock)) return false;
  return [...targets.values()].filter(({ dialling }) => dialling).length >= slowDials.max;
}

/**
 * Relays are tried after the direct dials have failed, so a cluster that needs none opens no
 * circuits. A peer that needed one before does not wait for that.
 */
async function dialAnyRoute(
  state: DialerState,
  target: Target,
  dialling: AbortController,
): Promise<NodeId | undefined> {
  const { peer, addresses, resolved } = target;
  const relayed = async (): Promise<NodeId | undefined> => {
    const isWanted = peer !== undefined && target.dialling === dialling && !state.isLinked(peer);
    return isWanted ? state.dialRelayed(peer, dialling.signal) : undefined;
  };
  const early = peer !== undefined && state.behindRelay.has(peer) ? relayed() : undefined;
  const direct = await raceDials(
    state.clock,
    [...new Set([...addresses, ...resolved])],
    (address, signal) => reach(state, target, address, signal),
    dialling.signal,
  );
  return direct ?? (await early) ?? relayed();
}

function upgradeLater(state: DialerState, target: Target): void {
  target.upgrades += 1;
  const relayed = [...state.behindRelay].filter(state.isRelayed).length;
  const delayMs = retryDelayMs(target.upgrades, relayed, state.random.float());
  attemptAfter(upgradeSlowdown * delayMs, state, target);
}

async function reach(
  state: DialerState,
  target: Target,
  address: string,
  signal: AbortSignal,
): Promise<NodeId> {
  const { dial, self } = state;
  if (!lacksDirectLink(state, target)) throw new Error("the peer is already connected");
  const answered = await dial(address, signal);
  if (answered === self) {
    target.addresses = target.addresses.filter((each) => each !== address);
  }
  if (answered === self || answered !== (target.peer ?? answered)) {
    throw new Error("a different node is at this address");
  }
  return answered;
}

function retry(state: DialerState, target: Target): void {
  target.failures += 1;
  // Seeds do not count, or those that never answer would slow down the redial of every member.
  const missing = [...state.targets.values()].filter(
    (each) => each.peer !== undefined && isMissing(state, each),
  ).length;
  attemptAfter(retryDelayMs(target.failures, missing, state.random.float()), state, target);
  if (!isSlow(state.clock)) void resolveName(state, target);
}

/** Finds a member that has moved while this node moved too. No dial waits for the lookup. */
async function resolveName(state: DialerState, target: Target): Promise<void> {
  if (target.named === undefined) return;
  const { host, port } = target.named;
  const resolved = (await state.lookUp(host, state.stopped))
    .map((ip) => `/ip${ip.includes(":") ? 6 : 4}/${ip}/tcp/${port}`)
    .filter((address) => !target.addresses.includes(address))
    .toSorted()
    .slice(0, limits.peerAddressesMax);
  const isNew = resolved.some((address) => !target.resolved.includes(address));
  target.resolved = resolved;
  const isWaiting = state.targets.get(target.key) === target && target.dialling === undefined;
  if (isNew && isWaiting && isMissing(state, target)) attemptAfter(0, state, target);
}

function found(state: DialerState, peer: NodeId): void {
  const targets = targetsFor(state, peer);
  const wasMissing = targets.some(({ failures }) => failures > 0);
  const isDirect = !state.isRelayed(peer);
  if (isDirect) state.behindRelay.delete(peer);
  else state.behindRelay.add(peer);
  for (const target of targets) {
    // Let a dial in progress finish: the peer would count an aborted one as a failed handshake.
    target.stopWaiting();
    target.dialling = undefined;
    target.failures = 0;
    target.upgrades = 0;
    if (isRelayed(state, target)) upgradeLater(state, target);
  }
  // The peer may be the relay that others are waiting for.
  if (wasMissing || (isDirect && state.behindRelay.size > 0)) retryAll(state);
}

function retryAll(state: DialerState): void {
  const missing = [...state.targets.values()].filter(
    (target) => target.failures > 0 && target.dialling === undefined && isMissing(state, target),
  );
  for (const target of missing) {
    attemptAfter(state.random.float() * missing.length * healingEveryMs, state, target);
  }
}
