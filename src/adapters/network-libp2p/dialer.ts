import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Random } from "../../ports/random.ts";
import { raceDials } from "./dial-race.ts";
import { retryDelayMs } from "./retry-delay.ts";

/** Tracks the peers that this node wants a link to, and schedules dials. */
export interface Dialer {
  keepConnected(peer: NodeId | undefined, addresses: readonly string[]): void;
  abandon(peer: NodeId): void;
  addressesOf(peer: NodeId): readonly string[];
  /** For each seed, the node last reached at its address, or null if none has been. */
  seeds(): readonly (NodeId | null)[];
  found(peer: NodeId): void;
  /** Reports a lost link. `isThere` means that the peer may be redialed without backoff. */
  lost(peer: NodeId, isThere: boolean): void;
  stop(): void;
}

interface DialerDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly self: string;
  /** Returns the id of the node at the address, possibly our own. A link may or may not follow. */
  readonly dial: (address: string, signal: AbortSignal) => Promise<NodeId>;
  readonly isLinked: (peer: NodeId) => boolean;
}

interface DialerState extends DialerDeps {
  readonly targets: Map<string, Target>;
}

/** A peer or seed that is dialed until it is linked, and again when the link is lost. */
interface Target {
  readonly key: string;
  /** Undefined for a seed, which stands for the node in `answeredBy`. */
  readonly peer: NodeId | undefined;
  answeredBy: NodeId | undefined;
  addresses: readonly string[];
  /** Failed dials since the last link. */
  failures: number;
  dialling: AbortController | undefined;
  stopWaiting: () => void;
}

/** After a disconnect, the node with the higher id waits this long for the other one to dial. */
const patienceMs = 10_000;
/** Redial if a successful dial has not produced a link within this time. */
const linkDueMs = 10_000;
/** When one missing peer returns, a partition may have healed: redial the rest at this pace. */
const healingEveryMs = 200;

/**
 * Retries forever, with backoff and jitter, so that an isolated node or a partitioned cluster
 * reconnects by itself without a storm of dials.
 */
export function createDialer(deps: DialerDeps): Dialer {
  const state: DialerState = { ...deps, targets: new Map() };
  const { targets, self } = state;
  return {
    keepConnected: (peer, addresses) => {
      if (peer !== self) keepConnected(state, peer, addresses.slice(0, limits.peerAddressesMax));
    },
    abandon(peer) {
      for (const target of targets.values()) {
        if ((target.peer ?? target.answeredBy) !== peer) continue;
        rest(target);
        targets.delete(target.key);
      }
    },
    addressesOf: (peer) => targetsFor(state, peer).flatMap(({ addresses }) => addresses),
    seeds: () =>
      [...targets.values()]
        .filter(({ peer }) => peer === undefined)
        .map(({ answeredBy }) => answeredBy ?? null),
    found: (peer) => found(state, peer),
    lost(peer, isThere) {
      for (const target of targetsFor(state, peer)) {
        if (isThere) attemptAfter(self < peer ? 0 : patienceMs, state, target);
        else retry(state, target);
      }
    },
    stop() {
      for (const target of targets.values()) rest(target);
      targets.clear();
    },
  };
}

function keepConnected(
  state: DialerState,
  peer: NodeId | undefined,
  addresses: readonly string[],
): void {
  const key = peer ?? addresses.join();
  const known = state.targets.get(key);
  const isSame = known?.addresses.join() === addresses.join();
  if (isSame && known?.dialling !== undefined) return;
  if (known !== undefined) rest(known);
  const target: Target = {
    key,
    peer,
    answeredBy: known?.answeredBy,
    addresses,
    failures: 0,
    dialling: undefined,
    stopWaiting: () => undefined,
  };
  state.targets.set(key, target);
  void attempt(state, target);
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
  if (!isMissing(state, target)) return;
  const dialling = new AbortController();
  target.dialling = dialling;
  const answered = await raceDials(
    state.clock,
    target.addresses,
    (address, signal) => reach(state, target, address, signal),
    dialling.signal,
  );
  if (target.dialling !== dialling) return;
  target.dialling = undefined;
  if (target.addresses.length === 0) return void state.targets.delete(target.key);
  if (answered === undefined) return retry(state, target);
  target.answeredBy = answered;
  attemptAfter(linkDueMs, state, target);
}

async function reach(
  state: DialerState,
  target: Target,
  address: string,
  signal: AbortSignal,
): Promise<NodeId> {
  const { dial, self } = state;
  if (!isMissing(state, target)) throw new Error("the peer is already connected");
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
  const missing = [...state.targets.values()].filter((each) => isMissing(state, each)).length;
  attemptAfter(retryDelayMs(target.failures, missing, state.random.float()), state, target);
}

function found(state: DialerState, peer: NodeId): void {
  const targets = targetsFor(state, peer);
  const wasMissing = targets.some(({ failures }) => failures > 0);
  for (const target of targets) {
    // Let a dial in progress finish: the peer would count an aborted one as a failed handshake.
    target.stopWaiting();
    target.dialling = undefined;
    target.failures = 0;
  }
  if (wasMissing) retryAll(state);
}

function retryAll(state: DialerState): void {
  const missing = [...state.targets.values()].filter(
    (target) => target.failures > 0 && target.dialling === undefined && isMissing(state, target),
  );
  for (const target of missing) {
    attemptAfter(state.random.float() * missing.length * healingEveryMs, state, target);
  }
}
