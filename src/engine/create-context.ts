import type { NodeId, TaskId } from "../core/ids.ts";
import type { DisownedReason } from "../core/membership/state.ts";
import { recordDigest } from "../core/reconcile/digest.ts";
import { createDigestTrie } from "../core/reconcile/trie.ts";
import type { GoneIntervals } from "../core/register/gone.ts";
import type { Store } from "../ports/store.ts";
import { createTokens } from "./access/tokens.ts";
import { createKeyedQueue } from "./base/keyed-queue.ts";
import type { EngineOptions, EnginePorts } from "./base/ports.ts";
import { createDecisions, type Decisions } from "./consensus/decisions.ts";
import { isKeyVoter } from "./consensus/key-space.ts";
import { createLeases } from "./consensus/leases.ts";
import { createVotes } from "./consensus/votes.ts";
import {
  canSettle,
  storeUnavailable,
  type EngineContext,
  type Session,
  type UnrecordedAttempts,
} from "./context.ts";
import { createFeed, type Feed } from "./events/feed.ts";
import { createExternalRuns } from "./execution/external-runs.ts";
import { routeRunner } from "./execution/route-runner.ts";
import { createWorkers } from "./execution/workers.ts";
import { createMembers, type Members } from "./membership/members.ts";
import { createMembershipLoop, type MembershipLoop } from "./membership/membership-loop.ts";
import { createRpc } from "./membership/rpc.ts";
import { createLocalMember, type LocalMember } from "./peer-api/local-member.ts";
import { createPendingSubmissions } from "./replica/pending-submissions.ts";
import { createQuarantine } from "./replica/quarantine.ts";
import { createReplica, type LiveTask } from "./replica/replica.ts";
import { dropExpiredKey } from "./retention/expired-keys.ts";

/** What all loops share, and the two pieces that only the cluster's loop drives. */
export interface EngineParts {
  readonly context: EngineContext;
  readonly membership: MembershipLoop;
  readonly self: LocalMember;
}

/** Builds what the loops share, from the store up. `disowned`: this identity must not go on. */
export function createContext(
  given: EnginePorts,
  options: EngineOptions,
  disowned: (reason: DisownedReason) => void,
): EngineParts {
  const session = newSession();
  const external = createExternalRuns(given.clock);
  const runner = routeRunner(given.runner, external);
  const ports = { ...given, runner, store: gateWrites(given.store, options, session) };
  const { clock, random, store } = ports;
  const { nodeId: self } = options;
  const replica = createReplica(store);
  const workers = createWorkers(options.name);
  const trie = createDigestTrie();
  const tokens = createTokens(ports);
  const gone = new Map<NodeId, GoneIntervals>();
  const facts = { options, ports, session, workers, trie, tokens };
  const own = createLocalMember(facts, () => feed.ring.next() - 1);
  const [membership, members] = createMembership(ports, options, own, disowned);
  const leases = createLeases({
    ports,
    self,
    members,
    vote: (id, epoch) => votes.get(id, epoch),
    repair: (task) => readAnew(decisions, ports, task),
  });
  const votes = createVotes({
    self,
    store,
    clock,
    replica,
    assertWritable: () => assertWritable(options, session),
    gone: (origin) => gone.get(origin),
    leases,
    isPending: (id) => context.pendingSubmissions.has(id),
    dropExpiredKey: (next) => dropExpiredKey(context, next),
    isKeyVoter: (voters) => isKeyVoter(context, voters),
  });
  const decisions: Decisions = createDecisions({
    self,
    boot: () => session.boot,
    clock,
    random,
    replica,
    votes,
    members,
  });
  const feed: Feed = createFeed({ self, clock, isSyncing: () => session.isSyncing, members });
  replica.onPublished(({ record, before }) => {
    trie.put(record.id, recordDigest(record));
    feed.onPublished({ record, before });
    if (record.decided.value.phase === "CLOSED") votes.release(record.id);
  });
  const records = { replica, gone, trie, tokens, feed, quarantine: createQuarantine(ports) };
  const unrecorded = new Map<TaskId, UnrecordedAttempts>();
  const shared = { ports, options, session, workers, external, unrecorded, ...records };
  const pendingSubmissions = createPendingSubmissions(store, replica);
  const keyLocks = createKeyedQueue<TaskId>();
  const agreement = { members, votes, decisions, leases, pendingSubmissions, keyLocks };
  const collecting = {
    deletionLocks: createKeyedQueue<TaskId>(),
    archiveRetryAt: new Map<TaskId, number>(),
  };
  const context: EngineContext = { ...shared, ...agreement, ...collecting };
  return { context, membership, self: own };
}

function createMembership(
  ports: EnginePorts,
  { nodeId: self, version }: EngineOptions,
  { vitals }: LocalMember,
  disowned: (reason: DisownedReason) => void,
): readonly [MembershipLoop, Members] {
  const { clock, hash, network } = ports;
  const softwareVersion = version.version;
  const loop = createMembershipLoop({ ports, self, softwareVersion, vitals, disowned });
  const rpc = createRpc(clock, network);
  const { onChange, state: membership } = loop;
  const deps = { self, clock, hash, rpc, version: loop.version, onChange, membership };
  return [loop, createMembers(deps)];
}

function newSession(): Session {
  return {
    phase: "loading",
    storeProblem: undefined,
    boot: 0,
    seq: 0,
    tokenKey: "",
    served: undefined,
    isCordoned: false,
    isSyncing: false,
    keyRound: 0,
    keysSealed: -1,
    archiveBytes: 0,
    isRecovered: false,
  };
}

/**
 * The store as the loops have it: closed while what is in memory and what is on disk may differ.
 * What was decided before the store failed must not be written over what is found there.
 */
function gateWrites(store: Store, options: EngineOptions, session: Session): Store {
  return {
    ...store,
    async write(operations) {
      assertWritable(options, session);
      await store.write(operations);
    },
  };
}

function assertWritable(options: EngineOptions, session: Session): void {
  if (!canSettle(session)) throw storeUnavailable(options, session);
}

/** Has the voters agree again on what stands, unless they are about to. */
function readAnew(decisions: Decisions, { log }: EnginePorts, task: LiveTask): void {
  if (decisions.isBusy(task.id)) return;
  decisions
    .decide(task, { command: { kind: "read" } })
    .catch((error: unknown) => log.warn("what stands could not be read", { task: task.id, error }));
}
