import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { isStranger, type Vitals } from "../../core/membership/member.ts";
import {
  startComparison,
  stepComparison,
  type Differences,
} from "../../core/reconcile/comparison.ts";
import type { DigestTrie } from "../../core/reconcile/trie.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { learnTokens } from "../access/token-sync.ts";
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
import type { IsMeant, Collector } from "../retention/collect.ts";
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
}

/**
 * Makes complete what news may have missed: compares digests with other nodes and exchanges the
 * records that differ (PROTOCOL section 9, "Reconciliation").
 */
export interface AntiEntropy {
  start(): void;
  /** This peer may know something else: compare with it in a moment. */
  soon(peer: NodeId): void;
  /** The digests over everything that a peer has on disk, and which event it told last of it. */
  seen(peer: NodeId, vitals: Pick<Vitals, "root" | "tokens" | "told">): void;
  /**
   * Whether all that the peer knew at the beginning is here at the end, and the other way round.
   * Records in quarantine are excused, unless a key has made them.
   */
  syncWith(peer: NodeId): Promise<boolean>;
  /** Since when, in monotonic milliseconds, a peer's digest has differed from this node's. */
  differsSince(peer: NodeId): number | undefined;
  /** When it was last the same; undefined where it never was. */
  equalAt(peer: NodeId): number | undefined;
  /** All that the peer knew when it told that event is known here; undefined: not yet. */
  heldUpTo(peer: NodeId): Vitals["told"];
  stop(): void;
}

/** News that is on its way makes digests differ for a moment: nothing is missed yet. */
const differsMsMax = 1_500;
const soonMs = 50;
const roundEveryMs = 10_000;
/** The same for a node that waits for somebody who knows more. */
const learnEveryMs = 1_000;
/** The longest that it waits for an answer, after comparisons that did not come to their end. */
const patienceMsMax = 16_000;

interface State {
  readonly deps: AntiEntropyDeps;

  /** Called once everything that a peer has is here. */
  readonly caughtUp: () => void;
  readonly differing: Map<NodeId, number>;
  readonly equal: Map<NodeId, number>;
  readonly held: Map<NodeId, Vitals["told"]>;
  /** Of each peer both roots as its last whole comparison found them. */
  readonly compared: Map<NodeId, string>;
  /** Comparisons that are planned or under way. */
  readonly busy: Map<NodeId, "planned" | "running" | "again">;
  /** How long this node waits for an answer while it is a newcomer. */
  patienceMs: number;
  cancelRound: (() => void) | undefined;
  isStopped: boolean;
}

export function createAntiEntropy(
  deps: AntiEntropyDeps,

  caughtUp: () => void,
): AntiEntropy {
  const state: State = {
    deps,
    caughtUp,
    differing: new Map(),
    equal: new Map(),
    held: new Map(),
    compared: new Map(),
    busy: new Map(),
    patienceMs: limits.answerMsMax,
    cancelRound: undefined,
    isStopped: false,
  };
  const { clock } = deps.ports;
  return {
    start: () => planRound(state),
    soon: (peer) => soon(state, peer),
    seen(peer, { root, tokens, told }) {
      if (tokens !== undefined && tokens !== deps.tokens.digest()) soon(state, peer);
      // What differs after a whole comparison can't be told, or has left only one of the two.
      if (root === deps.trie.root() || state.compared.get(peer) === rootsWith(deps, root)) {
        state.equal.set(peer, clock.monotonic());
        state.held.set(peer, told);
        state.differing.delete(peer);
        return;
      }
      const since = state.differing.get(peer) ?? clock.monotonic();
      state.differing.set(peer, since);
      if (clock.monotonic() - since > differsMsMax) soon(state, peer);
    },
    syncWith: async (peer) => (await syncWith(state, peer)) && !deps.quarantine.hasKeyed(),
    differsSince: (peer) => state.differing.get(peer),
    equalAt: (peer) => state.equal.get(peer),
    heldUpTo: (peer) => state.held.get(peer),
    stop() {
      state.isStopped = true;
      state.cancelRound?.();
    },
  };
}

/** One random member from time to time, whatever anybody's digest says. */
function planRound(state: State): void {
  const { members, ports, session } = state.deps;
  const { clock, random } = ports;
  const everyMs = session.isSyncing ? learnEveryMs : roundEveryMs;
  state.cancelRound = clock.after(everyMs * (0.5 + random.float()), () => {
    const others = members.others();
    const peer = others[Math.floor(random.float() * others.length)];
    if (peer !== undefined) soon(state, peer);
    else if (members.isAlone() && isNobodyWiser(state.deps)) state.caughtUp();
    planRound(state);
  });
}

function soon(state: State, peer: NodeId): void {
  const before = state.busy.get(peer);
  if (before === "running") state.busy.set(peer, "again");
  if (before !== undefined || state.isStopped) return;
  state.busy.set(peer, "planned");
  state.deps.ports.clock.after(soonMs, () => void run(state, peer));
}

async function run(state: State, peer: NodeId): Promise<void> {
  const { log, clock } = state.deps.ports;
  if (isNeedless(state, peer)) {
    state.busy.delete(peer);
    return;
  }
  const begunAt = clock.monotonic();
  state.busy.set(peer, "running");
  const { told, root } = state.deps.members.find(peer)?.vitals ?? {};
  const roots = rootsWith(state.deps, root);
  try {
    if (!state.isStopped) await learnTokens(state.deps, peer, answerMs(state));
    const isWhole = !state.isStopped && (await syncWith(state, peer));
    if (isWhole) learnt(state, peer, begunAt, told);
    if (isWhole) state.compared.set(peer, roots);
    if (isWhole && canTeach(state.deps, peer)) state.caughtUp();
    if (!isWhole && state.deps.session.isSyncing) backOff(state, peer);
  } catch (error) {
    log.warn("could not compare with another node", { peer, reason: errorMessage(error) });
  }
  const isAgain = state.busy.get(peer) === "again";
  state.busy.delete(peer);
  if (isAgain) soon(state, peer);
}

/**
 * A newcomer compares by itself, with one peer at a time: it would get everything from each, and
 * all would walk through everything that it lacks. The next round asks on.
 */
function isNeedless({ deps, busy }: State, peer: NodeId): boolean {
  if (!deps.session.isSyncing) return deps.members.find(peer)?.member.syncing === true;
  return [...busy.values()].some((step) => step !== "planned");
}

/**
 * A newcomer needs one comparison in which no answer is late, and is most wanted where the others
 * are too busy to be quick: its patience doubles, as that of TCP does (RFC 6298, section 5.5).
 */
function backOff(state: State, peer: NodeId): void {
  state.patienceMs = Math.min(state.patienceMs * 2, patienceMsMax);
  // Not again at once: one that never answers would keep it from all others.
  state.busy.set(peer, "running");
}

function answerMs({ deps, patienceMs }: State): number {
  return deps.session.isSyncing ? patienceMs : limits.answerMsMax;
}

function rootsWith({ trie }: AntiEntropyDeps, root: string | undefined): string {
  return `${trie.root()} ${root}`;
}

/** Whatever differs now is younger, also where there is always some news under way. */
function learnt(state: State, peer: NodeId, begunAt: number, told: Vitals["told"]): void {
  state.held.set(peer, told);
  state.equal.set(peer, Math.max(begunAt, state.equal.get(peer) ?? begunAt));
  if (state.differing.has(peer)) state.differing.set(peer, begunAt);
}

/** One that has just joined itself has nothing to teach, unless nobody knows more. */
function canTeach(deps: AntiEntropyDeps, peer: NodeId): boolean {
  const isTaught = deps.members.find(peer)?.member.syncing === false;
  return isTaught || isNobodyWiser(deps);
}

/**
 * Whether all that is known is known to those who have just joined: operators have removed for good
 * whoever knew more, or nodes were told to join each other and no other. Of these the first begins.
 */
function isNobodyWiser(deps: AntiEntropyDeps): boolean {
  const { members, ports } = deps;
  // Where nothing was heard of the cluster, a stranger may have been a newcomer itself.
  const taught = members
    .all()
    .filter(({ member }) => (isStranger(member) ? deps.keySpace.isKnown() : !member.syncing));
  if (taught.length > 0) return taught.every(({ status }) => status === "retired");
  // A handshake is not enough: whether a seed knows more is said in its hello.
  const isMet = (seed: NodeId | null): boolean => seed !== null && members.find(seed) !== undefined;
  return members.isFirstOfAll() && ports.network.status().seeds.every(isMet);
}

/** Whether it came to its end: everything that the peer had at its beginning is here then. */
async function syncWith(state: State, peer: NodeId): Promise<boolean> {
  const { trie, members } = state.deps;
  let comparison = startComparison();
  let isWhole = true;
  while (comparison.ask.length > 0) {
    const question = { kind: "compare", prefixes: comparison.ask } as const;
    const answer = await members.rpc.call(peer, question, answerMs(state));
    if (answer?.kind !== "branches") return false;
    const [next, differences] = stepComparison(comparison, trie, answer.branches);
    comparison = next;
    if (!(await exchange(state, peer, differences))) isWhole = false;
  }
  return isWhole;
}

/**
 * What both know is joined here first, so that the peer gets the whole. False where one of them did
 * not take all.
 */
async function exchange(
  state: State,
  peer: NodeId,
  { missingHere, missingThere, different }: Differences,
): Promise<boolean> {
  const { deps } = state;
  const { rpc } = deps.members;
  const fetched = await fetchRecords(rpc, peer, [...missingHere, ...different], answerMs(state));
  const taken = await deps.merger.mergeWithoutWaiting(fetched.records);
  // A newcomer fetches what it lacks, from one node: it would get all of it from each.
  const isLearning = deps.members.find(peer)?.member.syncing === true;
  const owing = isLearning ? [] : [...missingThere, ...different];
  const ids = owing.filter((id) => !deps.collector.isArchiveRetryPending(id));
  const owed = await readRecords(deps, ids);
  const stored = await storeRecords(rpc, peer, owed, answerMs(state));
  collectOver(state, owed, stored.gone);
  const sound = fetched.records.filter(({ id }) => !deps.quarantine.has(id));
  return fetched.isWhole && isAll(sound, taken) && isAll(owed, stored);
}

function isAll(records: readonly TaskRecord[], { ids, gone }: MergeResult): boolean {
  return ids.length + gone.length === records.length;
}

/**
 * What was closed and collected there may never have been heard of here, or still run. No other
 * task waits for it: one that is to be kept may be packed for hours.
 */
function collectOver({ deps }: State, told: readonly TaskRecord[], gone: readonly TaskId[]): void {
  const { collector, ports, runs } = deps;
  const over = gone.filter((id) => runs.ofTask(id).length === 0 && !collector.isDeleting(id));
  const numbers = new Set(told.map(numberOf));
  const isMeant: IsMeant = (_, there) => there !== undefined && numbers.has(numberOf(there));
  collector
    .collect(over, isMeant)
    .catch((error: unknown) =>
      ports.log.warn("old tasks could not be collected", { reason: errorMessage(error) }),
    );
}
