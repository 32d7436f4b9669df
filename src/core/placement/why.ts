import type { TaskCause } from "../causes.ts";
import { sameData } from "../compare.ts";
import { installAdvice, isOwnContainer } from "../driver/accounts.ts";
import type { WorkerKind } from "../driver/offer.ts";
import { dataFeature } from "../features.ts";
import { describeMissingSecrets } from "../named/secret.ts";
import { amountOf, gpuCountOf } from "../resources/resources.ts";
import { fitOf, holdFor, namesWith, type Room, totalOf } from "../resources/room.ts";
import { whyUnavailable } from "../resources/why-no-gpu.ts";
import { whyNoRoom, whyTooLarge } from "../resources/why-no-room.ts";
import { type Needs, hasOwnSecrets } from "../spec/needs.ts";
import { isSubmittedType, fileRequirements } from "../spec/submitted-file.ts";
import { describeClash } from "../task-type/type-entry.ts";
import { isOpenTo, missingTags, needsGpus, type SlotKind, suits } from "./eligible.ts";
import { configuredDriver, describeDriverProblem, describeJobsInUse } from "./why-no-driver.ts";

/** The workers of one node that have the same tags. */
export interface WorkerGroup extends WorkerKind, SlotKind {
  readonly node: string;
  /** The number of workers that accept tasks; `free` of them are idle. */
  readonly total: number;
  readonly free: number;
  /** The node cannot run the type of the task in question. */
  readonly lacksType?: boolean;
  /** An operator has cordoned the node, so it accepts no new tasks. */
  readonly isCordoned?: boolean;
  /** The node's keeper cannot start, so `total` counts only external workers. */
  readonly lacksKeeper?: boolean;
  /** The node starts no task for lack of disk space, so `total` is 0. */
  readonly lacksSpace?: boolean;
  /** All of the workers are paused, or finish a last task, so `total` is 0. */
  readonly isPaused?: boolean;
  /** Why the driver of the task in question takes no tasks here, so that `total` is 0. */
  readonly driverProblem?: string;
  /** Why the node takes no task of the person in question. */
  readonly personProblem?: string | undefined;
  /** Undefined if the workers take no task that declares resources. */
  readonly room?: Room | undefined;
  /** Names the task for which the node keeps the room that the task in question would take. */
  readonly keptFor?: string;
}

/** Why the task's type cannot run here; undefined if it can. */
export type TypeFault =
  | "missing"
  | "invalid"
  | { readonly secrets: readonly string[] }
  | { readonly ownFile: string }
  | undefined;

/** A phrase that explains why a claimable task is not running; empty if nothing blocks it. */
export function whyWaiting(
  needs: Needs,
  typeFault: TypeFault,
  groups: readonly WorkerGroup[],
): string {
  if (typeFault === "missing") return describeMissingType(needs.type);
  if (typeFault === "invalid") {
    return `the task type ${needs.type} failed to load (blanket validate ${needs.type})`;
  }
  if (typeFault !== undefined && "ownFile" in typeFault)
    return `the node ${describeClash(needs.type, typeFault.ownFile)}`;
  if (typeFault !== undefined) return describeMissingSecrets(needs.type, typeFault.secrets);
  const able = groups.filter((group) => canRun(needs, group));
  const open = able.filter(acceptsTasks);
  const idle = open.filter((group) => group.free > 0);
  if (idle.length > 0) return whyNotStarted(needs, idle);
  if (open.length > 0) return busy(open) + describeIdle(needs, open, groups);
  if (able.length > 0) return cordoned(able);
  const refusing = groups.filter((group) => group.total > 0 && fits(needs, group));
  if (refusing.length > 0) return notForPerson(refusing);
  const short = nodesOf(groups.filter((group) => group.lacksSpace && fits(needs, group)));
  if (short.length > 0) return shortOfSpace(short);
  const paused = nodesOf(groups.filter((group) => group.isPaused && fits(needs, group)));
  if (paused.length > 0) return workersPaused(paused);
  const driver = configuredDriver(needs);
  return driver === undefined ? whyUnable(needs, groups) : whyNoDriver(needs, driver, groups);
}

/** The code for `whyWaiting`. If nothing blocks the task, the nodes leave it to others. */
export function waitingCause(
  needs: Needs,
  typeFault: TypeFault,
  groups: readonly WorkerGroup[],
): TaskCause {
  if (typeFault !== undefined) return "type-unavailable";
  const open = groups.filter((group) => acceptsTasks(group) && canRun(needs, group));
  if (open.length === 0) return whyNoGpus(needs, groups) ? "gpus-unavailable" : "no-node";
  const idle = open.filter((group) => group.free > 0);
  if (idle.length === 0) return "slots-busy";
  if (whyNotStarted(needs, idle) === "") return "nodes-declined";
  return needs.resources === undefined ? "slots-busy" : "resources-busy";
}

/** `groups` are only those of the nodes that have the driver. */
function whyNoDriver(needs: Needs, driver: string, groups: readonly WorkerGroup[]): string {
  const advice = isOwnContainer(needs) ? `; ${installAdvice}` : "";
  if (groups.length === 0) return `no live node has the driver ${driver}${advice}`;
  const broken = groups.filter(({ driverProblem }) => driverProblem !== undefined);
  const named =
    broken.find((group) => matches(needs, group)) ??
    (broken.length === groups.length ? broken[0] : undefined);
  if (named?.driverProblem !== undefined) {
    return describeDriverProblem(driver, named.driverProblem, named.node);
  }
  return `${whyUnable(needs, groups)} (counting only nodes with the driver ${driver})`;
}

/** Why none of the groups could run the task, even if it were idle. */
function whyUnable(needs: Needs, groups: readonly WorkerGroup[]): string {
  const broken = nodesOf(groups.filter((group) => group.lacksKeeper && fits(needs, group)));
  if (broken.length > 0)
    return `the keeper on ${broken.join(" and ")} cannot start (blanket doctor)`;
  const working = groups.filter(
    (group) => group.total > 0 && acceptsTasks(group) && isOpenTo(group, needs),
  );
  if (working.length === 0) return `no live node accepts tasks${uncounted(needs)}`;
  const small = working.filter((group) => matches(needs, group));
  if (needs.resources !== undefined && small.length > 0) {
    const isEveryNode = nodesOf(small).length === nodesOf(working).length;
    const rooms = small.map(({ room }) => room);
    return (
      whyNoGpus(needs, small) ?? whyTooLarge(needs, rooms, isEveryNode ? "node" : "matching node")
    );
  }
  const isTagged = working.some((group) => missingTags(needs.tags, group.tags).length === 0);
  return isTagged ? noTypeOnMatchingNodes(needs) : noTags(needs, working) + uncounted(needs);
}

/** An external worker may have what the task lacks, but it is not among the task's groups. */
function uncounted(needs: Needs): string {
  if (configuredDriver(needs) !== undefined) return "";
  const others = ", apart from any external workers, which get no";
  if (hasOwnSecrets(needs)) return `${others} secrets`;
  return needs.requires?.includes(dataFeature) ? `${others} data sets` : "";
}

/** Set if some node could run the task, were its cards not busy or broken. */
export function whyNoGpus(needs: Needs, groups: readonly WorkerGroup[]): string | undefined {
  const texts = groups
    .filter((group) => group.total > 0 && acceptsTasks(group) && matches(needs, group))
    .flatMap(({ node, room }) => {
      const why = whyUnavailable(needs, room);
      return why === undefined ? [] : `on ${node}, ${why}`;
    });
  return [...new Set(texts)].slice(0, 3).join("; ") || undefined;
}

/** Why none of these groups starts the task, although each has a free worker; empty if one can. */
export function whyNotStarted(needs: Needs, idle: readonly WorkerGroup[]): string {
  const rooms = idle.map(({ room }) => room);
  const free = idle.filter(({ room, keptFor }) => !keptFor && isFreeFor(needs, room));
  if (free.length === 0)
    return whyNoRoom(needs, rooms, idle.find(({ keptFor }) => keptFor)?.keptFor);
  const isReading = needsGpus(needs) && free.every(({ room }) => room?.gpus?.isReading);
  return isReading ? "nvidia-smi has not yet said which GPUs are free" : "";
}

/** For a hold without `keptFor`. If it has the same needs, it may be for this very task. */
function isFreeFor(needs: Needs, room: Room | undefined): boolean {
  const fit = fitOf(needs, room);
  if (fit !== "held") return fit === "now" && !room?.isSlotHeld;
  return sameData(holdFor(needs), { held: room?.held, heldGpus: room?.heldGpus });
}

/**
 * Those of the `running` tasks that keep the task from starting. Empty if some node could start it
 * before any of them ends.
 */
export function blockersAmong<Task extends Needs & { readonly node: string }>(
  needs: Needs,
  groups: readonly WorkerGroup[],
  running: readonly Task[],
): readonly Task[] {
  const open = groups.filter((group) => acceptsTasks(group) && canRun(needs, group));
  const byNode = nodesOf(open).map((node) => {
    const own = open.filter((group) => group.node === node);
    const here = running.filter((task) => task.node === node);
    const closed = groups.find((group) => group.node === node && !isOpenTo(group, needs));
    const inGpuSlots = closed
      ? here.filter((task) => suits(closed, task)).slice(0, closed.total)
      : [];
    const inSlots = here.filter(
      (task) => !inGpuSlots.includes(task) && own.some((group) => matches(task, group)),
    );
    const slots = own.reduce((sum, group) => sum + group.total, 0);
    return inSlots.length >= slots ? inSlots : resourceBlockers(needs, own[0]?.room, here);
  });
  return byNode.every((tasks) => tasks.length > 0) ? byNode.flat() : [];
}

function resourceBlockers<Task extends Needs>(
  needs: Needs,
  room: Room | undefined,
  running: readonly Task[],
): readonly Task[] {
  if (needs.resources === undefined || room === undefined || room.isUnbounded) return [];
  for (const name of namesWith("later", needs, room)) {
    const amount = ({ resources }: Needs) =>
      name === "gpus" ? gpuCountOf(resources) : amountOf(resources, name);
    const wanted = running.reduce((sum, task) => sum + amount(task), amount(needs));
    if (wanted > totalOf(room.capacity, name)) return running.filter((task) => amount(task) > 0);
  }
  return [];
}

/** Whether no live worker could run the task, even if it were idle. */
export function isUnrunnable(
  needs: Needs,
  typeFault: TypeFault,
  groups: readonly WorkerGroup[],
): boolean {
  if (typeFault !== undefined) return true;
  return !groups.some((group) => acceptsTasks(group) && canRun(needs, group));
}

function acceptsTasks({ isCordoned }: WorkerGroup): boolean {
  return isCordoned !== true;
}

function canRun(needs: Needs, group: WorkerGroup): boolean {
  return group.total > 0 && group.personProblem === undefined && fits(needs, group);
}

function fits(needs: Needs, group: WorkerGroup): boolean {
  return matches(needs, group) && fitOf(needs, group.room) !== "never";
}

function matches(needs: Needs, group: WorkerGroup): boolean {
  return group.lacksType !== true && suits(group, needs);
}

/** The summary is one line in a table, so it names only the first node. */
function notForPerson(groups: readonly WorkerGroup[]): string {
  const [first = "", ...more] = new Set(groups.map((each) => `${each.node} ${each.personProblem}`));
  return more.length === 0 ? first : `${first}, and no other node can run it`;
}

function shortOfSpace(nodes: readonly string[]): string {
  return `${nodes.join(" and ")} ${nodes.length === 1 ? "is" : "are"} short of disk space (blanket doctor)`;
}

function workersPaused(nodes: readonly string[]): string {
  const owners =
    nodes.length > 3 ? `${nodes.length} nodes'` : nodes.map((node) => `${node}'s`).join(" and ");
  return `${owners} workers are paused (blanket ls workers)`;
}

function cordoned(groups: readonly WorkerGroup[]): string {
  const nodes = nodesOf(groups);
  const are = nodes.length === 1 ? "it is" : "they are";
  return `only ${nodes.join(" and ")} can run it, and ${are} cordoned`;
}

/**
 * The largest subset of the task's tags that one live worker has, in that worker's upper and lower
 * case. Undefined if tags are not what blocks the task.
 */
export function tagsToRun(
  needs: Needs,
  typeFault: TypeFault,
  groups: readonly WorkerGroup[],
): readonly string[] | undefined {
  if (typeFault !== undefined) return undefined;
  const able = groups.filter(
    ({ total, lacksType, lacksKeeper, lacksSpace, isPaused }) =>
      (total > 0 || lacksKeeper || lacksSpace || isPaused) && lacksType !== true,
  );
  if (able.some((group) => missingTags(needs.tags, group.tags).length === 0)) return undefined;
  const had = able.map((group) =>
    needs.tags.flatMap((tag) => (group.tags.has(tag) ? tag : (otherCase(tag, [group]) ?? []))),
  );
  return had.toSorted((a, b) => b.length - a.length)[0];
}

function noTags(needs: Needs, groups: readonly WorkerGroup[]): string {
  const nowhere = needs.tags.filter((tag) => !groups.some((group) => group.tags.has(tag)));
  if (nowhere.length === 0) return `no live node has ${needs.tags.join(", ")} together`;
  const noun = nowhere.length === 1 ? "tag" : "tags";
  return `no live node has ${noun} ${nowhere.join(", ")}${suggestTags(nowhere, groups)}`;
}

/** Tags are case-sensitive. Returns a question if workers have the missing tags in another case. */
export function suggestTags(missing: readonly string[], groups: readonly WorkerGroup[]): string {
  const meant = missing.flatMap((tag) => otherCase(tag, groups) ?? []);
  return meant.length === 0 ? "" : ` (did you mean ${meant.join(", ")}?)`;
}

function otherCase(tag: string, groups: readonly WorkerGroup[]): string | undefined {
  const known = groups.flatMap((group) => [...group.tags]);
  return known.find((other) => other !== tag && other.toLowerCase() === tag.toLowerCase());
}

/** Some nodes have the type and others have the tags or the workers, but none has both. */
function noTypeOnMatchingNodes({ type, tags }: Needs): string {
  const rest = tags.length === 0 ? "" : ` together with ${tags.join(", ")}`;
  return `no live node that accepts tasks has the task type ${type}${rest}`;
}

function busy(groups: readonly WorkerGroup[]): string {
  const nodes = nodesOf(groups);
  return describeBusy(groups, nodes.length === 1 ? nodes.join("") : `${nodes.length} nodes`);
}

/** Leave out `where` if the phrase follows the node's name. */
export function describeBusy(groups: readonly WorkerGroup[], where?: string): string {
  const slots = groups.reduce((sum, group) => sum + group.total, 0);
  const driver = groups[0]?.driver;
  if (driver !== undefined) return describeJobsInUse(driver, slots, where);
  const on = where === undefined ? "" : ` on ${where}`;
  if (slots === 1) return `${where === undefined ? "its" : "the"} slot${on} is busy`;
  return `${slots === 2 ? "both" : `all ${slots}`} slots${on} are busy`;
}

/** Explains why the node of the busy groups has free slots. Empty unless that is for their tags. */
export function describeIdle(
  needs: Needs,
  busyGroups: readonly WorkerGroup[],
  all: readonly WorkerGroup[],
): string {
  const [node, ...others] = nodesOf(busyGroups);
  if (others.length > 0) return "";
  const [fewest] = all
    .filter((group) => group.node === node && group.free > 0 && isOpenTo(group, needs))
    .map((group) => missingTags(needs.tags, group.tags))
    .toSorted((a, b) => a.length - b.length);
  return fewest?.length ? `, and its idle workers lack ${fewest.join(", ")}` : "";
}

function nodesOf(groups: readonly WorkerGroup[]): readonly string[] {
  return [...new Set(groups.map((group) => group.node))];
}

function describeMissingType(type: string): string {
  return isSubmittedType(type)
    ? `no live node runs submitted files, which need ${fileRequirements}`
    : `no live node has the task type ${type}`;
}
