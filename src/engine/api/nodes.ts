import { toAllocationView } from "../../core/allocation/allocation.ts";
import { type DriverOffer, toDriverView } from "../../core/driver/offer.ts";
import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import { buildFields } from "../../core/membership/build.ts";
import { diskFacts, toFenceView, withheldSlots } from "../../core/membership/health.ts";
import { accountsFact } from "../../core/membership/isolation.ts";
import { type Member, roomOfMember } from "../../core/membership/member.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import type { EvacuationProgress } from "../../core/membership/removal.ts";
import { sleepsFact } from "../../core/membership/sleep.ts";
import type { SeenMember } from "../../core/membership/view.ts";
import { wakeView } from "../../core/membership/wake.ts";
import { memberGroups } from "../../core/placement/node-groups.ts";
import type { WorkerGroup } from "../../core/placement/why.ts";
import { toRoomView } from "../../core/resources/room.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import type { NodeControl } from "../../ports/control/nodes.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { assertLoaded, assertReady, type Session } from "../base/session.ts";
import { assertEvacuable } from "../evacuation/assert-evacuable.ts";
import { evacuationProgress, type ProgressDeps } from "../evacuation/progress.ts";
import { recover, type RecoverDeps } from "../evacuation/recover.ts";
import { previewRemoval, removeNode } from "../evacuation/removal.ts";
import type { Workers } from "../execution/workers.ts";
import { callNode } from "../membership/call-node.ts";
import { clockOffsetMs } from "../membership/cluster-time.ts";
import { connectionView } from "../membership/connection-view.ts";
import { findFormerNode } from "../membership/find-former-node.ts";
import { findMember, findNode, unknownNode } from "../membership/find-node.ts";
import { joinTokenOf } from "../membership/join-token.ts";
import type { Members } from "../membership/members.ts";
import type { MembershipLoop } from "../membership/membership-loop.ts";
import type { ReleaseGate } from "../membership/release-gate.ts";
import type { IsolationRecord } from "../named/isolation-record.ts";
import type { SecretKeys } from "../named/secret-keys.ts";
import type { LocalStatus } from "../peer-api/local-status.ts";
import type { Waker } from "../power/waker.ts";
import type { Replica } from "../replica/replica.ts";
import type { AntiEntropy } from "../replication/anti-entropy.ts";
import type { Broadcast } from "../replication/broadcast.ts";
import type { KeyringSync } from "../rotation/keyring-sync.ts";
import { rotateSecret } from "../rotation/rotate.ts";
import { missedRotation, rejectsSecret } from "../rotation/secret-status.ts";
import { drainAlwaysRuns, type DrainRunsDeps } from "../schedules/drain-runs.ts";
import { type IsolationRiskDeps, isolationRisks } from "./access/isolation.ts";

interface NodeApiDeps extends ProgressDeps, RecoverDeps, DrainRunsDeps, IsolationRiskDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly membership: MembershipLoop;
  readonly releaseGate: ReleaseGate;
  readonly workers: Workers;
  readonly secretKeys: SecretKeys;
  readonly antiEntropy: AntiEntropy;
  readonly broadcast: Broadcast;
  readonly keyringSync: KeyringSync;
  readonly localStatus: LocalStatus;
  readonly waker: Waker;
  readonly isolationRecord: IsolationRecord;
}

export function createNodeApi(deps: NodeApiDeps): NodeControl {
  const { members, options } = deps;
  const show = (id: NodeId): NodeView => {
    const seen = members.find(id);
    return id === options.nodeId || seen === undefined ? localView(deps) : peerView(deps, seen);
  };

  async function cordon(nameOrId: string, isCordoned: boolean): Promise<NodeView> {
    const id = findNode(deps, nameOrId);
    if (id === options.nodeId) await deps.localStatus.cordon(isCordoned);
    else await callNode(deps, id, { kind: "cordon", isCordoned }, "done");
    // Gossip may not have delivered the change yet.
    const { draining, leaving, fences, ...view } = show(id);
    const kept = {
      ...(draining && { draining }),
      ...(leaving && { leaving }),
      ...(fences && { fences }),
    };
    return { ...view, cordoned: isCordoned, ...(isCordoned && kept) };
  }

  return {
    nodes: () =>
      Promise.resolve([
        localView(deps),
        ...members.all().flatMap(({ member, status }) => {
          return member.id === options.nodeId || status === "retired" ? [] : [show(member.id)];
        }),
      ]),
    node: async (nameOrId) => show(findNode(deps, nameOrId)),
    joinToken: () => joinTokenOf(deps),
    async rotateSecret() {
      const rotation = await rotateSecret(deps);
      // A node that joins from now on starts with only the new secret. If a value cannot change
      // now, the background loop retries, and members still pass on the former secrets.
      await deps.secretKeys.reencrypt().catch((error: unknown) => {
        deps.ports.log.warn("could not encrypt a secret with the new key", { error });
      });
      return rotation;
    },
    listIsolationRisks: () => isolationRisks(deps),
    liftIsolation: deps.isolationRecord.lift,
    cordon,
    drain: async (nameOrId) => drain(deps, findNode(deps, nameOrId), show),
    wake: deps.waker.wake,
    async evacuate(names) {
      assertReady(deps);
      const ids = [...new Set(names.map((name) => findNode(deps, name)))];
      assertEvacuable(deps, ids);
      await Promise.all(ids.map((id) => markLeaving(deps, id)));
      await Promise.all(ids.map((id) => drainAlwaysRuns(deps, show(id))));
      return ids.map((id) => asDrained({ ...show(id), leaving: true }));
    },
    evacuationProgress: async (nameOrId) => progressOf(deps, findNode(deps, nameOrId)),
    async previewRemoval(names) {
      assertLoaded(deps);
      return previewRemoval(
        deps,
        names.map((name) => findRemovable(deps, name)),
      );
    },
    removeNode: async (nameOrId) => removeNode(deps, findGone(deps, nameOrId, show)),
    async recover(names, isDryRun = false) {
      assertReady(deps);
      const lost = new Set(names.map((name) => findGone(deps, name, show)));
      return recover(deps, [...lost], isDryRun);
    },
  };
}

/** @throws NODE_UNKNOWN, and TRANSITION_ILLEGAL if the node is still running */
function findGone(deps: NodeApiDeps, nameOrId: string, show: (id: NodeId) => NodeView): NodeId {
  const { members } = deps;
  assertReady(deps);
  const id = findRemovable(deps, nameOrId);
  if (members.isAlive(id)) throw stillAlive(show(id));
  // With other live members, the address may belong to a reinstalled machine instead.
  const rejecting = members.all().filter((seen) => rejectsSecret(deps.ports, seen));
  const isLockedOut = rejecting.length > members.others().length;
  if (isLockedOut && show(id).rejectsSecret === true) throw lockedOut(deps, show(id));
  return id;
}

async function drain(
  deps: NodeApiDeps,
  id: NodeId,
  show: (id: NodeId) => NodeView,
): Promise<NodeView> {
  if (id === deps.options.nodeId) await deps.localStatus.drain();
  else await callNode(deps, id, { kind: "cordon", isCordoned: true, isDraining: true }, "done");
  const node = asDrained(show(id));
  await drainAlwaysRuns(deps, node);
  return node;
}

/** Gossip may not have delivered the change yet. */
function asDrained(node: NodeView): NodeView {
  return { ...node, cordoned: true, draining: true };
}

async function markLeaving(deps: NodeApiDeps, id: NodeId): Promise<void> {
  if (id === deps.options.nodeId) await deps.localStatus.leave();
  else await callNode(deps, id, { kind: "leave" }, "done");
}

async function progressOf(deps: NodeApiDeps, id: NodeId): Promise<EvacuationProgress> {
  if (id === deps.options.nodeId) return evacuationProgress(deps);
  return (await callNode(deps, id, { kind: "evacuation" }, "evacuation")).progress;
}

/** @throws NODE_UNKNOWN */
function findRemovable(deps: NodeApiDeps, nameOrId: string): NodeId {
  const { members } = deps;
  // A machine that lost its disk rejoins under the same name with a new id. Prefer the old member.
  const lost = members.all().find(({ member, status }) => {
    return member.name === nameOrId && status !== "retired" && !members.isAlive(member.id);
  });
  const known = lost?.member.id ?? findMember(deps, nameOrId);
  // Try this last, because it scans all open tasks.
  const id = known ?? findFormerNode(deps, nameOrId);
  if (id === undefined) throw unknownNode(nameOrId);
  return id;
}

function lockedOut({ options }: NodeApiDeps, { id, name }: NodeView): BlanketError {
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `a node is running at the address of ${name}, and rejects the cluster secret of ${options.name}; restart ${options.name} with --join and a new join token, or stop that node first.`,
    { id },
  );
}

function stillAlive({ id, name }: NodeView): BlanketError {
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `${name} is still running and cannot be removed; stop it first.`,
    { id },
  );
}

/** A temporary node always hands over its files, but is shown as leaving only at its end. */
function leavingField(
  isLeaving: boolean | undefined,
  isCordoned: boolean,
): Pick<NodeView, "leaving"> {
  return isLeaving === true && isCordoned ? { leaving: true } : {};
}

type BorrowingFacts = Pick<Member, "temporary" | "allocations">;

function borrowingFields(facts: BorrowingFacts): Pick<NodeView, keyof BorrowingFacts> {
  const { temporary, allocations } = facts;
  const endsAt = temporary?.endsAt === undefined ? null : rfc3339(temporary.endsAt);
  return {
    ...(temporary && { temporary: { endsAt } }),
    ...(allocations && { allocations: allocations.map(toAllocationView) }),
  };
}

function unappliedField(unapplied: Member["unapplied"]): Pick<NodeView, "unapplied"> {
  return unapplied?.count ? { unapplied } : {};
}

function keeperField(keeperProblem: string | undefined): Pick<NodeView, "keeperProblem"> {
  return keeperProblem ? { keeperProblem } : {};
}

function powerFields(members: Members, id: NodeId): Partial<NodeView> {
  const { wakeOnLan: isSet, inhibitorProblem } = members.find(id)?.member ?? {};
  const wakeOnLan = isSet && wakeView(members.all(), id, members.time());
  return { ...(wakeOnLan && { wakeOnLan }), ...(inhibitorProblem && { inhibitorProblem }) };
}

type HealthFacts = Pick<Member, "fences" | "autoSlots">;

function healthFields({ fences = [], autoSlots }: HealthFacts): Pick<NodeView, keyof HealthFacts> {
  return {
    ...(fences.length > 0 && { fences: fences.map(toFenceView) }),
    ...(autoSlots && { autoSlots }),
  };
}

type EnforcementField = Pick<NodeView, "enforcement">;

function enforcementField({ enforcement }: EnforcementField): EnforcementField {
  return enforcement ? { enforcement } : {};
}

function rotationField(
  ports: EnginePorts,
  seen: SeenMember,
): Pick<NodeView, "missedRotation" | "rejectsSecret"> {
  if (rejectsSecret(ports, seen)) return { rejectsSecret: true };
  return missedRotation(ports, seen) ? { missedRotation: true } : {};
}

function localView({ ports, options, session, workers, members }: NodeApiDeps): NodeView {
  const { load, disk } = ports.host();
  const valid = ports.types.all().filter(({ type }) => type !== undefined);
  return {
    id: options.nodeId,
    name: options.name,
    state: "alive",
    evidence: "self",
    syncing: session.isSyncing,
    cordoned: session.isCordoned,
    ...(session.isDraining && { draining: true }),
    ...leavingField(session.isLeaving, session.isCordoned),
    ...sleepsFact(options),
    ...powerFields(members, options.nodeId),
    ...borrowingFields(session),
    ...accountsFact(options),
    ...keeperField(workers.keeperProblem()),
    ...unappliedField(options.unapplied?.()),
    ...healthFields(session),
    ...diskFacts(session),
    lag: 0,
    equalAt: null,
    gaps: 0,
    refused: ports.network.status().refusedHandshakes,
    rttMs: null,
    clockOffsetMs: null,
    ...withDrivers(
      capacityOf(workers.summary(), workers.free(), session),
      workers.offers(),
      workers.jobs(),
    ),
    resources: toRoomView(workers.ledger.room()),
    ...enforcementField(ports.runner.status()),
    types: Object.fromEntries(valid.map(({ name, digest }) => [name, digest])),
    addresses: ports.network.addresses(),
    version: options.version.version,
    ...buildFields(options.build, options.installation?.()),
    features: options.features,
    boot: session.boot,
    lastSeenAt: rfc3339(ports.clock.now()),
    load,
    disk,
  };
}

type SlotFields = Pick<NodeView, "tags" | "slots" | "gpuSlots" | "drivers">;

/** The tags and slots of all workers that accept tasks, including those that users added. */
function capacityOf(
  groups: readonly WorkerGroup[],
  free: number,
  { autoSlots }: HealthFacts,
): SlotFields {
  const forGpus = groups.find(({ isForGpus }) => isForGpus);
  const all = groups.reduce((sum, { total, isForGpus }) => sum + (isForGpus ? 0 : total), 0);
  const offered = Math.max(0, all - withheldSlots(autoSlots));
  return {
    tags: [...new Set(groups.flatMap(({ tags }) => [...tags]))],
    slots: { total: offered, free: autoSlots ? Math.min(free, offered) : free },
    ...(forGpus && { gpuSlots: { total: forGpus.total, free: forGpus.free } }),
  };
}

/** A node without slots has its tags only on the workers of its drivers. */
function withDrivers(
  capacity: SlotFields,
  offers: readonly DriverOffer[] = [],
  inUse?: Readonly<Record<string, number>>,
): SlotFields {
  if (offers.length === 0) return capacity;
  const all = new Set([...capacity.tags, ...offers.flatMap(({ jobs }) => jobs?.tags ?? [])]);
  return {
    ...capacity,
    tags: [...all],
    drivers: offers.map((offer) => toDriverView(offer, inUse)),
  };
}

function peerCapacity(seen: SeenMember): SlotFields {
  const { member, vitals } = seen;
  const capacity = capacityOf(memberGroups(seen), vitals?.free ?? 0, member);
  return withDrivers(capacity, member.drivers, vitals?.jobs);
}

function resourcesField({ member, vitals }: SeenMember): Pick<NodeView, "resources"> {
  return member.capacity ? { resources: toRoomView(roomOfMember(member, vitals)) } : {};
}

function peerView(deps: NodeApiDeps, seen: SeenMember): NodeView {
  const { ports, members, antiEntropy, broadcast } = deps;
  const { member, status, evidence, statusSince, lastHeardAt, vitals, rttMs } = seen;
  const { clock, network } = ports;
  const now = clock.monotonic();
  const differsSince = antiEntropy.differsSince(member.id);
  const equalAt = antiEntropy.equalAt(member.id);
  const offsetMs = clockOffsetMs(clock, seen);
  const timeOf = (at: number): string => rfc3339(clock.now() - (now - at));
  return {
    id: member.id,
    name: member.name,
    state: status === "retired" ? "left" : status,
    evidence,
    ...connectionView(network, members, seen),
    syncing: member.syncing,
    cordoned: member.cordoned,
    ...(member.draining && { draining: true }),
    ...leavingField(member.leaving, member.cordoned),
    ...sleepsFact(member),
    ...powerFields(members, member.id),
    ...borrowingFields(member),
    ...accountsFact(member),
    ...keeperField(member.keeperProblem),
    ...unappliedField(member.unapplied),
    ...healthFields(member),
    ...diskFacts(member),
    ...rotationField(ports, seen),
    ...(deps.releaseGate.refused().some(({ id }) => id === member.id) && { isRefused: true }),
    lag: differsSince === undefined ? 0 : Math.round((now - differsSince) / 1_000),
    equalAt: equalAt === undefined ? null : timeOf(equalAt),
    gaps: broadcast.gaps(member.id),
    refused: network.status().refusedOf[member.id] ?? 0,
    rttMs: rttMs === undefined ? null : Math.round(rttMs * 10) / 10,
    clockOffsetMs: offsetMs === undefined ? null : Math.round(offsetMs),
    ...peerCapacity(seen),
    ...resourcesField(seen),
    ...enforcementField(member),
    types: member.types,
    addresses: member.addresses,
    version: member.version,
    ...buildFields(member.build, member.installation),
    features: member.features ?? [],
    boot: member.boot,
    lastSeenAt: timeOf(lastHeardAt ?? statusSince),
    load: vitals?.load ?? [],
    disk: vitals?.disk ?? { freeBytes: 0, totalBytes: 0 },
  };
}
