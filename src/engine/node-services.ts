import type { DisownedReason } from "../core/membership/state.ts";
import { recordDigest } from "../core/reconcile/digest.ts";
import { createDigestTrie, type DigestTrie } from "../core/reconcile/trie.ts";
import type { TaskRecord } from "../core/record/record.ts";
import type { Driver } from "../ports/driver.ts";
import { createPeerGate } from "./access/peer-gate.ts";
import { createSecrets, withMissingSecrets } from "./access/secrets.ts";
import { createTokens } from "./access/tokens.ts";
import { createLifecycle, type Lifecycle } from "./base/lifecycle.ts";
import type { EnginePorts, EngineOptions } from "./base/ports.ts";
import { createSession, gateWrites, type Session, assertWritable } from "./base/session.ts";
import { withSchemaWrites } from "./base/store-schema.ts";
import { withCleanupOrders } from "./consensus/cleanup-orders.ts";
import { type Decisions, createDecisions } from "./consensus/decisions.ts";
import { createKeySpace } from "./consensus/key-space.ts";
import { createLeases } from "./consensus/leases.ts";
import { type Votes, createVotes } from "./consensus/votes.ts";
import { createDrivers, type Drivers } from "./drivers/drivers.ts";
import { createKeeperDriver } from "./drivers/keeper-driver.ts";
import { type Feed, createFeed } from "./events/feed.ts";
import { createExternalRuns } from "./execution/external-runs.ts";
import { createStartHooks } from "./execution/start-hooks.ts";
import { createWorkers } from "./execution/workers.ts";
import { createAppliedHooks } from "./hooks/applied-hooks.ts";
import { createDeliveryLog } from "./hooks/delivery-log.ts";
import { createHoursMeter } from "./hours/meter.ts";
import { createSheets } from "./hours/sheets.ts";
import { createExpiryTime, scheduleTime } from "./membership/cluster-time.ts";
import { createFollowing, type Following } from "./membership/following.ts";
import { createMembers, type Members } from "./membership/members.ts";
import { createMembershipLoop, type Announce } from "./membership/membership-loop.ts";
import { createReleaseGate } from "./membership/release-gate.ts";
import { createRpc } from "./membership/rpc.ts";
import { createLocalMember, type LocalMember } from "./peer-api/local-member.ts";
import { createCleanupIndex, type CleanupIndex } from "./replica/cleanup-index.ts";
import { withClusterTypes } from "./replica/cluster-types.ts";
import { createDataIndex } from "./replica/data-index.ts";
import { createGoneNumbers, type GoneNumbers } from "./replica/gone-numbers.ts";
import { createLargeRecords, type LargeRecords } from "./replica/large-records.ts";
import { createNamedIndex, type NamedIndex } from "./replica/named-index.ts";
import { createNoticeIndex, type NoticeIndex } from "./replica/notice-index.ts";
import {
  createPendingSubmissions,
  type PendingSubmissions,
} from "./replica/pending-submissions.ts";
import { createQuarantine } from "./replica/quarantine.ts";
import { createReplica, type Replica } from "./replica/replica.ts";
import { createSummaries, type Summaries } from "./replica/summaries/summaries.ts";
import { createTypeVersions } from "./replica/type-versions.ts";
import { createKeyringCatchUp, createKeyringSync } from "./rotation/keyring-sync.ts";
import { createStatsHistory, type StatsHistory } from "./stats/history.ts";

/** The services of the modules `base` to `hooks`: this node's records, peers and votes. */
export type NodeServices = ReturnType<typeof createNodeServices>;

/** Calls from these services up into later modules. */
export interface NodeCallbacks {
  /** The cluster no longer accepts this node's identity. */
  disowned(reason: DisownedReason): void;
  /** This node lacks accounts, and its cluster requires them. */
  shutOut(): void;
  /** Deletes a key's expired task before this node votes on the key's next one. */
  dropExpiredKey(next: TaskRecord): Promise<void>;
  /** Joins records from other nodes with the local ones. */
  mergeRecords(records: readonly TaskRecord[]): Promise<unknown>;
}

/** Each wraps the network of the one before it. */
function createGates(deps: Parameters<typeof createPeerGate>[0], callbacks: NodeCallbacks) {
  const releaseGate = createReleaseGate(deps.ports);
  const ports = { ...deps.ports, network: releaseGate.network };
  return { releaseGate, peerGate: createPeerGate({ ...deps, ports }, callbacks.shutOut) };
}

export function createNodeServices(
  rawPorts: EnginePorts,
  options: EngineOptions,
  callbacks: NodeCallbacks,
) {
  const session = createSession();
  const lifecycle = createLifecycle();
  const external = createExternalRuns(rawPorts.clock);
  const named = lifecycle.add(createNamedIndex());
  const typeVersions = createAcceptedTypes(rawPorts, options, named);
  const { types } = typeVersions;
  const secrets = createSecrets({ ...rawPorts, types, named });
  const summaries = createSummaries({ ports: rawPorts, options, session });
  const gates = createGates({ ports: rawPorts, options, session }, callbacks);
  const later = (): Later => ({ members, replica });
  const hours = createHoursServices(rawPorts, options, lifecycle, later);
  const { counting, watching } = hours.hoursMeter;
  const ports: EnginePorts = {
    ...rawPorts,
    network: gates.peerGate.network,
    types: withMissingSecrets(types, secrets),
    store: gateWrites(counting(withSchemaWrites(summaries.store, session)), { session, options }),
  };
  const { replica, following } = createFollowedReplica(ports, options, (): void =>
    cluster.announceVitals(),
  );
  lifecycle.add(replica);
  const gone = lifecycle.add(createGoneNumbers());
  const trie = createDigestTrie();
  lifecycle.add({ reset: trie.clear });
  const local = {
    ports,
    options,
    session,
    lifecycle,
    external,
    drivers: watching(createAllDrivers(ports, external)),
    ...hours,
    startHooks: createStartHooks(),
    replica,
    following,
    summaries,
    named,
    typeVersions,
    ...createIndexes(ports, lifecycle, { replica, named, gone }),
    mergeRecords: callbacks.mergeRecords,
    statsHistory: lifecycle.add(createStatsHistory(ports.clock)),
    secrets,
    appliedHooks: createAppliedHooks({ types, named, secrets }),
    deliveryLog: createDeliveryLog(ports, options.name),
    trie,
    gone,
    quarantine: createQuarantine(ports),
    pendingSubmissions: lifecycle.add(createPendingSubmissions(ports.store, replica)),
    tokens: lifecycle.add(createTokens(ports)),
    workers: lifecycle.add(createWorkers(options)),
  };
  const localMember = createLocalMember(local, () => feed.ring.next() - 1);
  const cluster = createMembershipServices(ports, options, localMember, callbacks);
  const { members } = cluster;
  const keyringSync = createKeyringSync({ ports, ...cluster });
  lifecycle.add(createKeyringCatchUp({ ports, ...cluster }, keyringSync));
  const consensus = createConsensusServices({ ...local, members }, callbacks);
  const isSyncing = (): boolean => session.isSyncing;
  const feed: Feed = createFeed({ self: options.nodeId, clock: ports.clock, isSyncing, members });

  followRecords({ ...local, votes: consensus.votes, feed });
  return { ...local, ...cluster, ...consensus, ...gates, keyringSync, localMember, feed };
}

function createIndexes(
  { hash, clock }: EnginePorts,
  lifecycle: Lifecycle,
  { replica, named, gone }: { replica: Replica; named: NamedIndex; gone: GoneNumbers },
) {
  return {
    dataIndex: lifecycle.add(createDataIndex({ hash, replica, named })),
    noticeIndex: lifecycle.add(createNoticeIndex(named, () => clock.now())),
    cleanupIndex: lifecycle.add(createCleanupIndex({ hash, replica, gone })),
    largeRecords: lifecycle.add(createLargeRecords(replica)),
  };
}

function createAllDrivers({ clock, runner, drivers = [] }: EnginePorts, external: Driver): Drivers {
  return createDrivers(clock, createKeeperDriver(runner), [external, ...drivers]);
}

/** The services that are built after the meter, because it wraps their store. */
interface Later {
  readonly members: Members;
  readonly replica: Replica;
}

function createHoursServices(
  ports: EnginePorts,
  options: EngineOptions,
  lifecycle: Lifecycle,
  later: () => Later,
) {
  const sheets = lifecycle.add(createSheets());
  // Without voters to fall back on, this node's own clock decides.
  const agreedTime = (): number => scheduleTime(ports.clock, later().members.all(), () => []);
  const replica = (): Replica => later().replica;
  const hoursMeter = lifecycle.add(
    createHoursMeter({ ports, options, sheets, agreedTime, replica }),
  );
  return { sheets, hoursMeter };
}

function createAcceptedTypes(
  { hash, types }: EnginePorts,
  options: EngineOptions,
  named: NamedIndex,
) {
  const accepted = options.acceptClusterTypes === false ? types : withClusterTypes(types, named);
  return createTypeVersions(hash, accepted, named);
}

/** Watching a task asks the peers for its changes without delay. */
function createFollowedReplica(
  { store, clock }: EnginePorts,
  { nodeId: self }: EngineOptions,
  tellPeers: () => void,
): { readonly replica: Replica; readonly following: Following } {
  const following = createFollowing({ self, clock, tellPeers });
  const replica: Replica = createReplica(store, (id) => {
    const task = replica.live(id);
    return task && following.begin(task.working);
  });
  return { replica, following };
}

interface Followers {
  readonly replica: Replica;
  readonly summaries: Summaries;
  readonly trie: DigestTrie;
  readonly named: NamedIndex;
  readonly noticeIndex: NoticeIndex;
  readonly cleanupIndex: CleanupIndex;
  readonly largeRecords: LargeRecords;
  readonly statsHistory: StatsHistory;
  readonly votes: Votes;
  readonly feed: Feed;
}

/** Keeps everything that is derived from the records in step with them. */
function followRecords(local: Followers): void {
  const { replica, trie, named, feed } = local;
  replica.onReplaced(local.statsHistory.put);
  replica.onPublished(({ record, before }) => {
    trie.put(record.id, recordDigest(record));
    named.put(record);
    local.noticeIndex.put(record);
    local.cleanupIndex.put(record);
    local.largeRecords.put(record);
    feed.onPublished({ record, before });
    if (record.decided.value.phase === "CLOSED") local.votes.release(record.id);
  });
  // As if the start had found the damage, so that anti-entropy fetches another node's copy.
  local.summaries.onDamaged((id) => {
    if (replica.live(id) !== undefined) return;
    replica.drop(id);
    replica.damaged.add(id);
    trie.remove(id);
  });
}

function createMembershipServices(
  ports: EnginePorts,
  { nodeId: self, version }: EngineOptions,
  { facts, vitals }: LocalMember,
  { disowned }: NodeCallbacks,
) {
  const { clock, hash, network } = ports;
  const softwareVersion = version.version;
  const membership = createMembershipLoop({ ports, self, softwareVersion, vitals, disowned });
  const members = createMembers({
    self,
    clock,
    hash,
    rpc: createRpc(clock, network, membership.state),
    version: membership.version,
    onChange: membership.onChange,
    membership: membership.state,
    isRelayed: (id) => network.relayOf(id) !== undefined,
  });
  const announce: Announce = () => membership.step({ kind: "describe", facts: facts() });
  const announceVitals = (): void => membership.step({ kind: "vitals" });
  const expiryTime = createExpiryTime(clock, members.all);
  return { membership, members, announce, announceVitals, expiryTime };
}

interface ConsensusDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly lifecycle: Lifecycle;
  readonly drivers: Drivers;
  readonly replica: Replica;
  readonly gone: GoneNumbers;
  readonly pendingSubmissions: PendingSubmissions;
  readonly members: Members;
}

function createConsensusServices(deps: ConsensusDeps, { dropExpiredKey }: NodeCallbacks) {
  const { ports, options, session, lifecycle, replica, gone, members } = deps;
  const { clock, random, store, log } = ports;
  const self = options.nodeId;

  const leases = createLeases({
    ports,
    drivers: deps.drivers,
    self,
    members,
    vote: (id, epoch) => votes.get(id, epoch),
    // A quorum read brings a lagging voter up to date.
    repair(task) {
      if (decisions.isBusy(task.id)) return;
      decisions
        .decide(task, { command: { kind: "read" } })
        .catch((error: unknown) => log.warn("a quorum read failed", { task: task.id, error }));
    },
  });
  const votes: Votes = createVotes({
    self,
    features: options.features,
    store,
    clock,
    replica,
    gone,
    leases,
    dropExpiredKey,
    assertWritable: () => assertWritable(deps),
    isPending: deps.pendingSubmissions.has,
    isKeyVoter: (voters) => keySpace.isVoter(voters),
  });
  const boot = (): number => session.boot;
  const proposer = createDecisions({ self, boot, clock, random, replica, votes, members });
  const decisions: Decisions = withCleanupOrders(deps, proposer);
  const keySpace = createKeySpace({ ...deps, votes });
  for (const service of [votes, leases, decisions]) lifecycle.add(service);
  return { leases, votes, decisions, keySpace };
}
