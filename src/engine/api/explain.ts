import { bytesText } from "../../core/bytes.ts";
import { missingFeatures, describeFeatures } from "../../core/features.ts";
import type { NodeId } from "../../core/ids.ts";
import { describeLowered } from "../../core/membership/health.ts";
import type { Member } from "../../core/membership/member.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { sleepsFact } from "../../core/membership/sleep.ts";
import { describeWake } from "../../core/membership/wake.ts";
import { bytesOfAll, largeBlobs } from "../../core/output/large-files.ts";
import { whyNotForPerson } from "../../core/placement/accounts.ts";
import type { NodeWhy, Why } from "../../core/placement/explanation.ts";
import { placeAmong, type QueuePlace } from "../../core/placement/fair-share.ts";
import { memberGroups } from "../../core/placement/node-groups.ts";
import { onePerGang } from "../../core/placement/ready-queue.ts";
import { whyNotHere } from "../../core/placement/why-not-here.ts";
import { tagsToRun, type TypeFault, type WorkerGroup } from "../../core/placement/why.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import { idleRoom } from "../../core/resources/room.ts";
import { type Needs, needsOf } from "../../core/spec/needs.ts";
import { offersType } from "../../core/spec/submitted-file.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import { permitRule } from "../../core/task/permit-rule.ts";
import type { NodeControl } from "../../ports/control/nodes.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { FairShare } from "../dispatch/fair-share.ts";
import type { Picker } from "../dispatch/picker.ts";
import { fileFault, typeFault, ownTypeFault } from "../execution/attempt-plan.ts";
import { whyOutlastsNode } from "../execution/wall-time.ts";
import {
  clusterTypeFault,
  driverNeeds,
  isRunnable,
  workerGroups,
} from "../execution/worker-groups.ts";
import type { Workers } from "../execution/workers.ts";
import { holdingOf } from "../files/holders.ts";
import { readFilesToShow, type SubmittedFileDeps } from "../files/submitted-files.ts";
import { whyAvoided } from "../health/explain-health.ts";
import type { Health } from "../health/health.ts";
import { isRemoteDriver } from "../membership/known-drivers.ts";
import type { Members } from "../membership/members.ts";
import { couldRunOnceAwake, mayWake, wakeableFor } from "../membership/wakeable.ts";
import type { PoolQueues } from "../pools/pool-queues.ts";
import { withKeptRoom } from "../query/kept-reason.ts";
import { type SubmittersDeps, whySubmitterStuck } from "../query/submitters.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import type { Replica } from "../replica/replica.ts";
import {
  type ExplainRoomDeps,
  keptForOthersOf,
  keptRoomOf,
  whyPreemptsLater,
} from "./explain-room.ts";

export interface ExplainDeps extends SubmittedFileDeps, SubmittersDeps, ExplainRoomDeps {
  readonly picker: Picker;
  readonly poolQueues: PoolQueues;
  readonly fairShare: FairShare;
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly workers: Workers;
  readonly health: Health;
  readonly presenter: TaskPresenter;
  readonly nodeApi: NodeControl;
}

/** Explains a task's state with a summary and, if it is WAITING or HELD, a reason for each node. */
export async function explainTask(deps: ExplainDeps, record: TaskRecord): Promise<Why> {
  await readFilesToShow(deps, [record.decided.spec], "cluster");
  const task = deps.presenter.show(record);
  const stuck = task.state === "RUNNING" ? whySubmitterStuck(deps, record) : undefined;
  const summary = stuck ?? task.reason ?? "";
  const isWaiting = task.state === "WAITING";
  const room = explainRoom(deps, record);
  if (!isWaiting && task.state !== "HELD") {
    const files = task.state === "CLAIMED" && summary === "" ? await whyNoFiles(deps, record) : {};
    return { task, summary, nodes: [], tagsToRun: null, ...files, ...room };
  }
  const nodes = (await deps.nodeApi.nodes()).map((node) => nodeWhy(deps, record, node));
  return {
    task,
    summary,
    nodes,
    tagsToRun: isWaiting ? tagsFor(deps, record) : null,
    ...queueOf(deps, record),
    ...room,
  };
}

function explainRoom(deps: ExplainDeps, record: TaskRecord): Partial<Why> {
  if (deps.keptRooms.list().length === 0) return {};
  return { ...keptRoomOf(deps, record), ...keptForOthersOf(deps, nextOf(deps, record)) };
}

/** The first waiting member of a group, or else the task itself. */
function nextOf(deps: ExplainDeps, record: TaskRecord): TaskRecord {
  const [member] = deps.replica.rows.membersOf(record.id).filter((row) => row.bucket === "open");
  return member?.record ?? record;
}

function queueOf(deps: ExplainDeps, record: TaskRecord): Pick<Why, "queue"> {
  const next = nextOf(deps, record);
  const queue = placeForPermit(deps, next) ?? placeForSlot(deps, next);
  return queue ? { queue } : {};
}

/** The pool passes over tasks that no node can run. */
function placeForPermit(deps: ExplainDeps, { id, decided }: TaskRecord): QueuePlace | undefined {
  const rule = permitRule(decided.spec);
  const waiters = rule && deps.poolQueues.of(rule.pool);
  const task = waiters?.get(id);
  if (waiters === undefined || task === undefined || !isRunnable(deps, task.needs))
    return undefined;
  const queues = waiters.lists(task.lane).filter(([head]) => head && isRunnable(deps, head.needs));
  return placeAmong(queues, task, deps.fairShare.shares());
}

/** Only tasks that could take one of the same nodes count. */
function placeForSlot(
  { picker, members, fairShare }: ExplainDeps,
  { id }: TaskRecord,
): QueuePlace | undefined {
  const entry = picker.entryOf(id);
  const nodes = entry ? members.eligible(entry.needs) : [];
  if (entry === undefined || nodes.length === 0) return undefined;
  const queues = picker
    .lists()
    .filter(([{ needs } = entry]) => members.eligible(needs).some((node) => nodes.includes(node)))
    .map(onePerGang);
  const task = (entry.gang && queues.flat().find(({ gang }) => gang === entry.gang)) ?? entry;
  return placeAmong(queues, task, fairShare.shares());
}

/** Asks the task's node how far it is with the task's large files. */
async function whyNoFiles(
  deps: ExplainDeps,
  { decided: { spec, value } }: TaskRecord,
): Promise<Partial<Why>> {
  const blobs = largeBlobs(spec.files, deps.options.largeBytes);
  if (value.phase !== "CLAIMED" || blobs.length === 0) return {};
  const holding = await holdingOf(deps, value.owner, blobs);
  const [node, totalBytes] = [deps.members.nameOf(value.owner), bytesOfAll(blobs)];
  const total = bytesText(totalBytes);
  if (holding === undefined)
    return { summary: `${node} may still be fetching its files (${total})` };
  const { heldBytes: receivedBytes, spareBytes } = holding;
  if (receivedBytes >= totalBytes) {
    const full = spareBytes < totalBytes ? `, and has ${bytesText(spareBytes)} to spare` : "";
    return { summary: `${node} has to copy its files (${total}) into its directory${full}` };
  }
  const summary = `${node} is fetching its files: ${bytesText(receivedBytes)} of ${total}`;
  return { summary, transfer: { receivedBytes, totalBytes } };
}

function tagsFor(deps: ExplainDeps, { decided }: TaskRecord): readonly string[] | null {
  const needs = needsOf(decided.spec);
  if (wakeableFor(deps, needs).length > 0) return null;
  return tagsToRun(needs, clusterTypeFault(deps, needs), workerGroups(deps, needs)) ?? null;
}

function nodeWhy(deps: ExplainDeps, record: TaskRecord, node: NodeView): NodeWhy {
  const { name, state, lastSeenAt } = node;
  return {
    node: name,
    state,
    ...sleepsFact(node),
    lastSeenAt,
    reason:
      reasonOfOwner(deps, record, node) ??
      whyNotForPerson(deps.members.find(node.id as NodeId)?.member, record.decided.spec) ??
      whyOutlastsNode(deps, record, node.id as NodeId) ??
      healthReasonOf(deps, record, node) ??
      whyPreemptsLater(deps, record, node.id as NodeId) ??
      reasonOf(deps, record, node),
  };
}

/** A claimed task depends only on its owner, unless it may be rerun on another node. */
function reasonOfOwner(
  { members, replica }: ExplainDeps,
  { decided: { value, spec } }: TaskRecord,
  { id, state }: NodeView,
): string | undefined {
  const rank = (spec.progress?.gang?.members ?? []).findIndex((member) =>
    isClaimedBy(replica.live(member)?.published?.decided.value, id as NodeId),
  );
  if (rank >= 0) return `has claimed rank ${rank}`;
  if (value.phase !== "CLAIMED") return undefined;
  if (value.owner === id)
    return isReachable(state) ? "has claimed it" : "has claimed it and may still be running it";
  return spec.onLost === "rerun"
    ? undefined
    : `cannot run it while ${members.nameOf(value.owner)} has the claim`;
}

/** Applies only to a node that could otherwise run the task. */
function healthReasonOf(deps: ExplainDeps, record: TaskRecord, node: NodeView): string | undefined {
  const id = node.id as NodeId;
  if (!deps.members.eligible(needsOf(record.decided.spec)).includes(id)) return undefined;
  const isFull = node.slots.free === 0 && !isRemoteDriver(deps, record.decided.spec.driver);
  const lowered = isFull ? describeLowered(node.autoSlots) : undefined;
  return whyAvoided(deps, record, id) ?? lowered;
}

function isReachable(state: NodeView["state"]): boolean {
  return state === "alive" || state === "suspect";
}

/** Why a node does not claim an available task. Empty if nothing prevents it. */
function reasonOf(deps: ExplainDeps, record: TaskRecord, node: NodeView): string {
  const needs = needsOf(record.decided.spec);
  const missing = missingFeatures(needs, node.features);
  if (missing.length > 0) return `does not support ${describeFeatures(missing)}; upgrade it`;
  const peer = deps.members.find(node.id as NodeId);
  const isLocal = node.id === deps.options.nodeId;
  const own = deps.ports.types.lookup(needs.type);
  const fault = isLocal
    ? ownTypeFault(deps, needs)
    : (peerFault(peer?.member, needs.type, own) ?? fileFault(deps.ports, needs));
  const driver = driverNeeds(own, needs);
  const remoteGroups = peer === undefined ? [] : memberGroups(peer, driver);
  const groups = isLocal ? deps.workers.summaryFor(driver) : remoteGroups;
  if (!isReachable(node.state)) {
    return (
      whyAsleep(deps, node, needs) ??
      (whyNotHere(needs, fault, groups.map(asIdle)) || "can run it once it is reachable again")
    );
  }
  if (node.cordoned) return "is cordoned";
  if (node.isShortOfSpace) return "is short of disk space (blanket doctor)";
  const reason = whyNotHere(needs, fault, withKeptRoom(deps, record, needs, groups));
  // External workers need no keeper, so the node may still be able to run the task.
  if (reason === "" || !node.keeperProblem || isRemoteDriver(deps, needs.driver)) return reason;
  return `cannot start tasks: ${node.keeperProblem}`;
}

/** Undefined unless the machine has Wake-on-LAN, and could run the task. */
function whyAsleep({ members }: ExplainDeps, node: NodeView, needs: Needs): string | undefined {
  const peer = members.find(node.id as NodeId);
  if (peer === undefined || node.wakeOnLan === undefined) return undefined;
  if (node.cordoned) return "is cordoned, so it is not woken";
  if (!couldRunOnceAwake(peer, needs)) return undefined;
  if (!mayWake(needs)) return "is not woken for a preemptible task or an @always run";
  return describeWake(node.wakeOnLan, members.time());
}

/** Gossip does not say why a peer's type fails to load, but the same file fails in the same way. */
function peerFault(peer: Member | undefined, type: string, own: TypeEntry | undefined): TypeFault {
  if (offersType(peer, type)) return undefined;
  const ownFile = peer?.clashingFiles?.[type];
  if (ownFile !== undefined) return { ownFile };
  const digest = peer?.invalidTypes?.[type];
  if (digest === undefined) return "missing";
  if (digest !== own?.digest) return "invalid";
  const { ownFile: _ownFile, ...shared } = own;
  return typeFault(shared) ?? "invalid";
}

/**
 * Treats all slots as free: for an unreachable node, capacity matters and its last load does not.
 */
function asIdle(group: WorkerGroup): WorkerGroup {
  const room = group.room?.isUnbounded ? group.room : group.room && idleRoom(group.room);
  return { ...group, free: group.total, room };
}
