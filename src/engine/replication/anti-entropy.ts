import { backoffMs } from "../../core/backoff.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { isPlaceholder, type Vitals } from "../../core/membership/member.ts";
import { isSlow, graceMs, lagOf } from "../../core/peer/lag.ts";
import {
  startComparison,
  stepComparison,
  type Differences,
} from "../../core/reconcile/comparison.ts";
import type { DigestTrie } from "../../core/reconcile/trie.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { syncTokens } from "../access/token-sync.ts";
import type { Tokens } from "../access/tokens.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import type { KeySpace } from "../consensus/key-space.ts";
import type { Runs } from "../execution/runs.ts";
import type { Members } from "../membership/members.ts";
import { fetchRecords, storeRecords } from "../membership/record-rpc.ts";
import type { Quarantine } from "../replica/quarantine.ts";
import { readRecords } from "../replica/read-records.ts";
import type { Replica } from "../replica/replica.ts";
import type { IsStillSelected, Collector } from "../retention/collect.ts";
import { numberOf } from "../retention/expired-keys.ts";
import type { MergeResult, Merger } from "./merge-records.ts";

interface AntiEntropyDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly trie: DigestTrie;
  readonly quarantine: Quarantine;
  readonly members: Members;
  readonly keySpace: KeySpace;
  readonly tokens: Tokens;
  readonly runs: Runs;
  readonly collector: Collector;
  readonly merger: Merger;
  isBacklogged(): boolean;
}

/**
 * Repairs what broadcasts miss: compares digests with peers and exchanges the records that differ.
 * @see docs/protocol.md, "Anti-entropy"
 */
export interface AntiEntropy {
  start(): void;
  /** Schedules a sync with a peer whose records may differ. */
  scheduleSync(peer: NodeId): void;
  /** Notes that a broadcast frame was sent or received. */
  onFrame(): void;
  /** Handles a peer's probe: its record and token digests, and the last event that they cover. */
  onDigest(peer: NodeId, vitals: Pick<Vitals, "root" | "tokens" | "told">): void;
  /**
   * Syncs now, and returns whether each node has all that the other had at the start. Quarantined
   * records are ignored unless they have a key.
   */
  syncWith(peer: NodeId): Promise<boolean>;
  /** Whether the peer had damaged records in the last sync, which therefore left those out. */
  hasDamaged(peer: NodeId): boolean;
  /** When the peer's digest began to differ from this node's, in monotonic milliseconds. */
  differsSince(peer: NodeId): number | undefined;
  /** When the digests last matched, in monotonic milliseconds. Undefined if they never have. */
  equalAt(peer: NodeId): number | undefined;
  /** The peer's latest event as of which this node has all of its records, if any. */
  syncedUpTo(peer: NodeId): Vitals["told"];
  stop(): void;
}

/** Digests differ briefly while a broadcast is in flight, so a shorter mismatch is ignored. */
const differsMsMax = 1_500;
/** While a backlog drains they always differ, and a sync only sends again what is in flight. */
const backloggedDiffersMsMax = 10_000;
/** Up to this many peers, comparing with each of them is cheap enough to do while frames flow. */
const fewPeers = 3;
const syncDelayMs = 50;
const roundIntervalMs = 10_000;
/** The round interval until the first sync completes. */
const joinIntervalMs = 1_000;
/** The RPC timeout until the first sync completes. It doubles each time that sync fails. */
const joinTimeoutMs = { first: limits.answerMsMax, max: 16_000 };

interface State {
  readonly deps: AntiEntropyDeps;
  /** Called when this node has all the records of a peer that has itself caught up. */
  readonly onCaughtUp: () => void;
  readonly differingSince: Map<NodeId, number>;
  readonly lastEqualAt: Map<NodeId, number>;
  readonly syncedEvent: Map<NodeId, Vitals["told"]>;
  readonly damagedPeers: Set<NodeId>;
  /** For each peer, both root digests at the start of the last complete sync. */
  readonly syncedRoots: Map<NodeId, string>;
  /** Syncs that are scheduled or running. `again` is running, with another to follow. */
  readonly syncs: Map<NodeId, "planned" | "running" | "again">;
  /** The root digest in the most recent probe from any peer. */
  latestRoot: string | undefined;
  /** When the last broadcast frame was sent or received, in monotonic milliseconds. */
  frameAt: number;
  /** Failed tries at the first sync. */
  joinFailures: number;
  /** The peer with which the last try at the first sync failed. */
  failedPeer?: NodeId | undefined;
  cancelRound: (() => void) | undefined;
  isStopped: boolean;
}

export function createAntiEntropy(deps: AntiEntropyDeps, onCaughtUp: () => void): AntiEntropy {
  const state: State = {
    deps,
    onCaughtUp,
    differingSince: new Map(),
    lastEqualAt: new Map(),
    syncedEvent: new Map(),
    damagedPeers: new Set(),
    syncedRoots: new Map(),
    syncs: new Map(),
    frameAt: Number.NEGATIVE_INFINITY,
    joinFailures: 0,
    latestRoot: undefined,
    cancelRound: undefined,
    isStopped: false,
  };
  const { clock } = deps.ports;
  return {
    start: () => scheduleRound(state),
    scheduleSync: (peer) => soon(state, peer),
    onFrame: () => void (state.frameAt = clock.monotonic()),
    onDigest(peer, { root, tokens, told }) {
      state.latestRoot = root;
      if (tokens !== undefined && tokens !== deps.tokens.digest()) soon(state, peer);
      // A difference that survives a complete sync cannot be fixed by another: the record is too
      // large to send in full, or only one of the nodes could delete it.
      if (root === deps.trie.root() || state.syncedRoots.get(peer) === rootsWith(deps, root)) {
        deps.session.hasMatchedPeer = true;
        state.lastEqualAt.set(peer, clock.monotonic());
        state.syncedEvent.set(peer, told);
        state.differingSince.delete(peer);
        return;
      }
      if (isMismatchExpected(state) && !state.differingSince.has(peer)) return;
      const since = state.differingSince.get(peer) ?? clock.monotonic();
      state.differingSince.set(peer, since);
      const maxMs = deps.isBacklogged() ? backloggedDiffersMsMax : differsMsMax;
      if (clock.monotonic() - since > maxMs) soon(state, peer);
    },
    syncWith: async (peer) => (await syncWith(state, peer)) && !deps.quarantine.hasKeyed(),
    hasDamaged: (peer) => state.damagedPeers.has(peer),
    differsSince: (peer) => state.differingSince.get(peer),
    equalAt: (peer) => state.lastEqualAt.get(peer),
    syncedUpTo: (peer) => state.syncedEvent.get(peer),
    stop() {
      state.isStopped = true;
      state.cancelRound?.();
    },
  };
}

/**
 * While frames flow in a larger cluster, some node always holds a change for its next batch. Gaps
 * in the frame numbers and the periodic rounds then find what was lost.
 */
function isMismatchExpected({ deps, frameAt }: State): boolean {
  const { clock } = deps.ports;
  const isFlowing = clock.monotonic() - frameAt < differsMsMax + graceMs(lagOf(clock));
  return isFlowing && !deps.session.isSyncing && deps.members.others().length > fewPeers;
}

/** Periodically syncs with a random peer, unless the digests show that nothing differs. */
function scheduleRound(state: State): void {
  const { members, ports, session } = state.deps;
  const { clock, random } = ports;
  const intervalMs = session.isSyncing ? joinIntervalMs : roundIntervalMs;
  state.cancelRound = clock.after(intervalMs * (0.5 + random.float()), () => {
    const others = members.others().filter((peer) => !isPassedOver(state, peer));
    const peer = others[Math.floor(random.float() * others.length)];
    if (peer !== undefined && !isInSync(state, peer)) soon(state, peer);
    if (members.isAlone() && isNoMemberAhead(state.deps)) state.onCaughtUp();
    scheduleRound(state);
  });
}

/**
 * In a large cluster, a peer's last probe may be minutes old. The most recent probe from any peer
 * is about a second old, and shows whether this node has missed something since.
 */
function isInSync({ deps, latestRoot }: State, peer: NodeId): boolean {
  const root = deps.trie.root();
  const isEqual = latestRoot === root && deps.members.find(peer)?.vitals?.root === root;
  return isEqual && !deps.session.isSyncing;
}

function soon(state: State, peer: NodeId): void {
  const before = state.syncs.get(peer);
  if (before === "running") state.syncs.set(peer, "again");
  if (before !== undefined || state.isStopped) return;
  state.syncs.set(peer, "planned");
  state.deps.ports.clock.after(syncDelayMs, () => void run(state, peer));
}

async function run(state: State, peer: NodeId): Promise<void> {
  const { log, clock } = state.deps.ports;
  if (shouldSkip(state, peer)) {
    state.syncs.delete(peer);
    return;
  }
  if (isSlow(clock) && isRunning(state) && !state.isStopped)
    return void clock.after(differsMsMax, () => void run(state, peer));
  const startedAt = clock.monotonic();
  state.syncs.set(peer, "running");
  const { told, root } = state.deps.members.find(peer)?.vitals ?? {};
  const roots = rootsWith(state.deps, root);
  try {
    if (!state.isStopped) await syncTokens(state.deps, peer, timeoutMs(state));
    const isComplete = !state.isStopped && (await syncWith(state, peer));
    if (isComplete) recordSync(state, peer, startedAt, told);
    else recordFailure(state, peer, startedAt);
    if (isComplete) state.syncedRoots.set(peer, roots);
    if (isComplete && isUpToDate(state.deps, peer)) state.onCaughtUp();
  } catch (error) {
    log.warn("failed to sync with a peer", { peer, reason: errorMessage(error) });
  }
  const shouldRepeat = state.syncs.get(peer) === "again";
  state.syncs.delete(peer);
  if (shouldRepeat) soon(state, peer);
}

/**
 * A joining node drives its own sync, with one peer at a time. Otherwise every peer would walk its
 * whole trie and send it every record. If that sync fails, the next round tries again. A removed
 * node, which connects until it is told, gets no records.
 */
function shouldSkip(state: State, peer: NodeId): boolean {
  const { deps } = state;
  if (deps.members.isRetired(peer)) return true;
  if (!deps.session.isSyncing) return deps.members.find(peer)?.member.syncing === true;
  return isPassedOver(state, peer) || isRunning(state);
}

function isRunning({ syncs }: State): boolean {
  return [...syncs.values()].some((step) => step !== "planned");
}

/** A joining node tries another peer after a failure, because that one may be hung. */
function isPassedOver({ deps, failedPeer }: State, peer: NodeId): boolean {
  return deps.session.isSyncing && peer === failedPeer && deps.members.others().length > 1;
}

/**
 * Doubles the RPC timeout, as TCP does (RFC 6298, section 5.5). A joining node needs one sync
 * without a timeout, and is needed most when its peers are too busy to respond quickly.
 */
function backOff(state: State): void {
  state.joinFailures += 1;
}

function timeoutMs({ deps, joinFailures }: State): number {
  return deps.session.isSyncing ? backoffMs(joinTimeoutMs, joinFailures) : limits.answerMsMax;
}

function rootsWith({ trie }: AntiEntropyDeps, root: string | undefined): string {
  return `${trie.root()} ${root}`;
}

/** Any remaining difference arose after the sync began, even if the digests never match. */
function recordSync(state: State, peer: NodeId, startedAt: number, event: Vitals["told"]): void {
  state.deps.session.hasMatchedPeer = true;
  state.failedPeer = undefined;
  state.syncedEvent.set(peer, event);
  state.lastEqualAt.set(peer, Math.max(startedAt, state.lastEqualAt.get(peer) ?? startedAt));
  if (isMismatchExpected(state)) state.differingSince.delete(peer);
  else if (state.differingSince.has(peer)) state.differingSince.set(peer, startedAt);
}

function recordFailure(state: State, peer: NodeId, startedAt: number): void {
  state.failedPeer = peer;
  if (state.deps.session.isSyncing) backOff(state);
  if (isMismatchExpected(state) && !state.differingSince.has(peer))
    state.differingSince.set(peer, startedAt);
}

/** A peer that is still syncing cannot bring this node up to date, unless no node can. */
function isUpToDate(deps: AntiEntropyDeps, peer: NodeId): boolean {
  const isCaughtUp = deps.members.find(peer)?.member.syncing === false;
  return isCaughtUp || isNoMemberAhead(deps);
}

/**
 * Whether no member has more records than the joining nodes. That is so if every caught-up member
 * was permanently removed, or if new nodes were configured to join only each other. In the second
 * case, the node with the lowest id goes first.
 */
function isNoMemberAhead(deps: AntiEntropyDeps): boolean {
  const { members, ports } = deps;
  // A member known only by its id counts as caught up only if the key space is known. Otherwise it
  // may have been a joining node itself.
  const caughtUp = members
    .all()
    .filter(({ member }) => (isPlaceholder(member) ? deps.keySpace.isKnown() : !member.syncing));
  if (caughtUp.length > 0) return caughtUp.every(({ status }) => status === "retired");
  // A handshake is not enough: only a seed's hello says whether it has caught up.
  const isKnown = (seed: NodeId | null): boolean =>
    seed !== null && members.find(seed) !== undefined;
  return members.isFirstOfAll() && ports.network.status().seeds.every(isKnown);
}

/** Returns true if the sync completed, so this node has all that the peer had at the start. */
async function syncWith(state: State, peer: NodeId): Promise<boolean> {
  const { trie, members } = state.deps;
  let comparison = startComparison();
  let isComplete = true;
  while (comparison.ask.length > 0) {
    const request = { kind: "compare", prefixes: comparison.ask } as const;
    const response = await members.rpc.call(peer, request, timeoutMs(state));
    if (response?.kind !== "branches") return false;
    if (response.hasDamaged) state.damagedPeers.add(peer);
    else state.damagedPeers.delete(peer);
    const [next, differences] = stepComparison(comparison, trie, response.branches);
    comparison = next;
    if (!(await exchange(state, peer, differences))) isComplete = false;
  }
  return isComplete;
}

/**
 * Merges the peer's records first, so that the peer receives the merged versions. Returns false if
 * either node did not accept every record.
 */
async function exchange(
  state: State,
  peer: NodeId,
  { missingHere, missingThere, different }: Differences,
): Promise<boolean> {
  const { deps } = state;
  const { rpc } = deps.members;
  const fetched = await fetchRecords(rpc, peer, [...missingHere, ...different], timeoutMs(state));
  const merged = await deps.merger.mergeWithoutWaiting(fetched.records);
  // Do not push to a joining node. It pulls from one peer, to avoid a copy from each.
  const isPeerSyncing = deps.members.find(peer)?.member.syncing === true;
  const toSend = isPeerSyncing ? [] : [...missingThere, ...different];
  const ids = toSend.filter((id) => !deps.collector.isPostponed(id));
  const outgoing = await readRecords(deps, ids);
  const stored = await storeRecords(rpc, peer, outgoing, timeoutMs(state));
  deleteGone(state, outgoing, stored.gone);
  const admitted = fetched.records.filter(({ id }) => !deps.quarantine.has(id));
  return fetched.isWhole && coversAll(admitted, merged) && coversAll(outgoing, stored);
}

function coversAll(records: readonly TaskRecord[], { ids, gone }: MergeResult): boolean {
  return ids.length + gone.length === records.length;
}

/**
 * Deletes tasks that the peer has already deleted, even if this node never saw them close. Skips
 * tasks that are still running here. Runs in the background, because archiving can take hours.
 */
function deleteGone({ deps }: State, sent: readonly TaskRecord[], gone: readonly TaskId[]): void {
  const { collector, ports, runs } = deps;
  const deletable = gone.filter((id) => runs.ofTask(id).length === 0 && !collector.isDeleting(id));
  const numbers = new Set(sent.map(numberOf));
  const shouldDelete: IsStillSelected = (_, stored) =>
    stored !== undefined && numbers.has(numberOf(stored));
  collector
    .collect(deletable, shouldDelete)
    .catch((error: unknown) =>
      ports.log.warn("failed to delete expired tasks", { reason: errorMessage(error) }),
    );
}
