// Decides where and when waiting tasks start. Nodes with the same view get the same plan, and each
// carries out its own part. @see docs/protocol.md#placement

import { compareData } from "../compare.ts";
import type { NodeId } from "../ids.ts";
import { gpuThousandthsOf } from "../resources/resources.ts";
import type { Keeping } from "../resources/room.ts";
import { firstPassing } from "../sorted-list.ts";
import { addCount } from "../stats/histogram.ts";
import { longestStopMs } from "../stop/grace.ts";
import { needsGpus } from "./eligible.ts";
import { compareInLine, type LineOrder } from "./fair-share.ts";
import {
  fits,
  type Host,
  type Occupant,
  type TimeLimit,
  withArrivals,
  without,
  withStopping,
} from "./host.ts";
import {
  cautiousRoomAt,
  competesFor,
  isKeptFrom,
  keepRoom,
  type KeptRoom,
  likelyRoomAt,
  soonestFirst,
  untilLast,
  waitsBehind,
} from "./kept-room.ts";
import {
  compareCardAndLoss,
  compareDelay,
  freePlaceOn,
  leastBy,
  type Place,
  takenPlaceOn,
} from "./places.ts";
import { claimantKey, isClosedTo } from "./preemption.ts";
import { isSized, planId, type WaitingTask } from "./ready-queue.ts";

/** What a node can do for a task: start it, stop others for it, or keep room for it. */
export type Action = "start" | "stop" | "keep";

/** What the planner needs to know of a task besides its entry in the queue. */
export interface Terms {
  /** The nodes that can run the tasks of its queue. */
  readonly nodes: readonly NodeId[];
  readonly limit: TimeLimit;
  /** How many different nodes it needs, if it stands for a gang. */
  readonly count?: number | undefined;
  /** The thousandths of a GPU that its owner may still get, if `gpus_per_owner` applies to it. */
  readonly capLeft?: number | undefined;
  /** Set if some of the nodes are ruled out for this task in particular. */
  readonly skips?: ((node: NodeId, action: Action) => boolean) | undefined;
  /** Among the nodes that have room, only those with the lowest penalty are considered. */
  readonly penalty?: ((node: NodeId) => number) | undefined;
  /** The node that wins a tie. */
  readonly preferred?: NodeId | undefined;
}

export interface PlanInput extends LineOrder {
  readonly hosts: readonly Host[];
  /** The first tasks of each ready queue, with one member of each gang. */
  readonly queues: readonly (readonly WaitingTask[])[];
  /** Called only for the tasks that the plan reaches. */
  termsOf(task: WaitingTask): Terms;
  /** What each node has announced. */
  readonly kept: ReadonlyMap<NodeId, Keeping>;
  /** Unix milliseconds. */
  readonly now: number;
}

export interface Start {
  readonly task: WaitingTask;
  readonly node: NodeId;
  /** The attempts to stop first. */
  readonly victims: readonly Occupant[];
  /** False until those, and any that are already stopping, have made room, on all of its nodes. */
  readonly isReady: boolean;
}

export interface Keep extends KeptRoom, Keeping {
  readonly task: WaitingTask;
}

/** A task that has no start waits. */
export interface Plan {
  readonly starts: readonly Start[];
  /** The choice that each keeping node announces. */
  readonly keeps: ReadonlyMap<NodeId, Keep>;
  /** All the room that each node keeps, in the order of its line. */
  readonly lines: ReadonlyMap<NodeId, readonly Keep[]>;
  /** The tasks that it looked at, in order. */
  readonly reached: readonly Candidate[];
}

/** The keeping node is chosen again when the task's wait has doubled, but not sooner than this. */
const choiceMsMin = 60_000;
/** A few tasks line up for kept room, because they may need different amounts. */
export const lineLengthMax = 4;

/**
 * A plan ends after one wave of starts, and the next follows as the nodes act on it. The search for
 * victims costs more, so such a start counts as several.
 */
const wave = { size: 96, withVictims: 8 };

export interface Candidate extends WaitingTask, Terms {
  readonly entry: WaitingTask;
  /** Tasks of one kind have the same place on a node. */
  readonly kind: number;
  /** The time that its victims may have taken to stop, which must not cost it kept room. */
  readonly leadMs: number;
}

/** A node as the plan so far leaves it. */
interface Site {
  host: Host;
  /** The room that it keeps, in the order of the line, with all nodes that each task could use. */
  readonly keeps: { readonly keep: Keep; readonly nodes: ReadonlySet<NodeId> }[];
  /** These cache the places for each kind of task, until the site changes. Null means none. */
  free: (Place | null)[];
  taken: (Place | null)[];
}

interface Draft {
  readonly input: PlanInput;
  readonly sites: ReadonlyMap<NodeId, Site>;
  readonly starts: Start[];
  readonly keeps: Map<NodeId, Keep>;
  /** The tasks so far that found no place. */
  readonly unplaced: Candidate[];
  readonly kinds: Map<string, number>;
  /** The size of each wave so far. */
  readonly waves: Map<string, number>;
  /** By owner, the thousandths of a GPU that the starts so far take from the cap. */
  readonly capUsed: Map<string, number>;
}

/** Goes through the waiting tasks in fair order. Each gets what those ahead of it have left. */
export function planPlacements(input: PlanInput): Plan {
  const sites = new Map<NodeId, Site>(
    input.hosts.map((host) => [host.id, { host, keeps: [], free: [], taken: [] }]),
  );
  const draft: Draft = {
    input,
    sites,
    starts: [],
    keeps: new Map(),
    unplaced: [],
    kinds: new Map(),
    waves: new Map(),
    capUsed: new Map(),
  };
  const line = input.queues
    .flatMap((queue) => (queue[0] ? { queue, index: 0, entry: queue[0] } : []))
    .toSorted((a, b) => compareInLine(input, a.entry, b.entry));
  const reached: Candidate[] = [];
  for (let first = line.shift(); first !== undefined; first = line.shift()) {
    if ((draft.waves.get(waveOf(first.entry)) ?? 0) >= wave.size) continue;
    const task = candidateOf(draft, first.entry);
    reached.push(task);
    // The rest of its queue has the same needs, and would find no place either.
    if (!planTask(draft, task) && task.skips === undefined) continue;
    const [queue, index] = [first.queue, first.index + 1];
    const entry = queue[index];
    if (entry === undefined) continue;
    const isAheadOf = (at: number) => compareInLine(input, entry, line[at]?.entry ?? entry) < 0;
    line.splice(firstPassing(0, line.length, isAheadOf), 0, { queue, index, entry });
  }
  const lines = new Map([...sites].map(([id, { keeps }]) => [id, keeps.map(({ keep }) => keep)]));
  return { starts: draft.starts, keeps: draft.keeps, lines, reached };
}

/** A backlog of short CPU tasks may fill every wave, and must not hide a GPU task. */
function waveOf({ needs }: WaitingTask): string {
  if (needs.resources === undefined) return "slots";
  return needsGpus(needs) ? "gpus" : "resources";
}

function candidateOf({ input, kinds }: Draft, entry: WaitingTask): Candidate {
  const terms = input.termsOf(entry);
  const { timeoutMs, graceMs } = terms.limit;
  const leadMs = input.owed?.has(planId(entry)) ? longestStopMs(graceMs) : 0;
  const key = `${claimantKey(entry)} ${timeoutMs} ${graceMs} ${leadMs}`;
  const kind = kinds.get(key) ?? kinds.size;
  kinds.set(key, kind);
  return { entry, kind, leadMs, ...entry, ...terms };
}

/** A task gets all the places that it needs, or none. Returns whether it got them. */
function planTask(draft: Draft, task: Candidate): boolean {
  const { count = 1, capLeft = Infinity, owner } = task;
  const gpus = task.capLeft === undefined ? 0 : count * gpuThousandthsOf(task.needs.resources);
  if (gpus > capLeft - (draft.capUsed.get(owner) ?? 0)) return false;
  const open = task.nodes.map((node) => draft.sites.get(node)).filter((site) => site !== undefined);
  const places = bestPlaces(draft, task, open);
  const hasPlace = (site: Site): boolean => places.some(({ host }) => host.id === site.host.id);
  if (places.length < count) {
    wait(draft, task, open);
    if (isSized(task)) keepFor(draft, task, chooseKeepers(draft, task, open, hasPlace));
    return false;
  }
  const isReady = places.every((place) => place.isReady);
  for (const place of places) start(draft, task, { ...place, isReady });
  addCount(draft.capUsed, owner, gpus);
  // A node that has begun to keep room goes on, because the start elsewhere may not happen.
  const standing = open.filter(
    (site) => standingChoice(draft.input, task, site) && !hasPlace(site),
  );
  if (standing.length > 0) keepFor(draft, task, chooseKeepers(draft, task, standing, hasPlace));
  return true;
}

/** Up to `count` places. The search for victims is costly, and any free place is better. */
function bestPlaces(draft: Draft, task: Candidate, open: readonly Site[]): readonly Place[] {
  const { count = 1 } = task;
  const compare = comparePlacesFor(draft, task);
  const free = placesOf("free", draft, task, open);
  const best = count === 1 ? leastBy(free, compare) : undefined;
  if (best !== undefined) return [best];
  const places = free.toSorted(compare).slice(0, count);
  if (places.length === count) return places;
  const full = open.filter((site) => !free.some(({ host }) => host === site.host));
  for (const place of placesOf("taken", draft, task, full).toSorted(compare)) {
    if (places.length < count && mayStop(draft, task, place)) places.push(place);
  }
  return places;
}

function placesOf(which: "free" | "taken", draft: Draft, task: Candidate, open: readonly Site[]) {
  const placeOn = which === "free" ? freePlaceOn : takenPlaceOn;
  const places: Place[] = [];
  for (const site of open) {
    if (task.skips?.(site.host.id, "start")) continue;
    const cache = site[which];
    if (cache[task.kind] === undefined) {
      const isAllowed = (host: Host): boolean =>
        site.keeps
          .filter(({ keep }) => isKeptFrom(keep, host, task, draft.input.now - task.leadMs))
          .every(({ keep }) => isClosedTo(keep.task, site.host, host));
      cache[task.kind] = placeOn(site.host, task, isAllowed) ?? null;
    }
    const place = cache[task.kind];
    if (place) places.push(place);
  }
  return places;
}

function forgetPlaces(site: Site): void {
  site.free = [];
  site.taken = [];
}

function comparePlacesFor(draft: Draft, task: Candidate): (a: Place, b: Place) => number {
  const { penalty = () => 0, preferred } = task;
  const keepsForAnother = ({ host }: Place): boolean => {
    const kept = draft.keeps.get(host.id) ?? draft.input.kept.get(host.id);
    return isSized(task) && kept !== undefined && kept.id !== planId(task);
  };
  return (a, b) =>
    compareDelay(a, b) ||
    penalty(a.host.id) - penalty(b.host.id) ||
    compareCardAndLoss(a, b) ||
    Number(keepsForAnother(a)) - Number(keepsForAnother(b)) ||
    a.loadCost - b.loadCost ||
    Number(b.host.id === preferred) - Number(a.host.id === preferred) ||
    compareData(a.host.id, b.host.id);
}

/** A task that is ahead in line, but may not preempt, would take the place that is freed. */
function mayStop({ unplaced, sites, input }: Draft, task: Candidate, place: Place): boolean {
  const { host, victims } = place;
  if (task.skips?.(host.id, "stop")) return false;
  const rest = without(host, victims);
  const isKeptOut = (other: Candidate): boolean =>
    (sites.get(host.id)?.keeps ?? []).some(
      ({ keep }) =>
        compareInLine(input, keep.task, other) < 0 && isKeptFrom(keep, rest, other, input.now),
    );
  return unplaced
    .filter(({ nodes, skips }) => nodes.includes(host.id) && !skips?.(host.id, "start"))
    .every(
      (other) => !fits(rest, other.needs) || isClosedTo(other, host, rest) || isKeptOut(other),
    );
}

function start(draft: Draft, task: Candidate, { host, victims, isReady }: Place): void {
  const { id, priority, needs, limit, entry } = task;
  const node = host.id;
  const site = draft.sites.get(node);
  if (site === undefined) return;
  draft.starts.push({ task: entry, node, victims, isReady });
  // A wait for a stop can take minutes, so it does not count.
  addCount(draft.waves, waveOf(task), victims.length > 0 ? wave.withVictims : Number(isReady));
  // It must not lose its turn before it is claimed.
  const isKept = !isReady || draft.input.kept.get(node)?.id === planId(task);
  if (isKept && isSized(task) && !draft.keeps.has(node)) {
    const keep = newKeep(draft, task, site);
    draft.keeps.set(node, { ...keep, hasTurn: keep.hasTurn || victims.length > 0 });
  }
  site.host = withArrivals(withStopping(site.host, victims), [{ id, priority, needs, limit }]);
  forgetPlaces(site);
}

/** A task for whose sake another one waits gets to keep its turn. */
function wait({ keeps, unplaced, input }: Draft, task: Candidate, open: Iterable<Site>): void {
  // One freed place is of no use to a gang that lacks others.
  if ((task.count ?? 1) === 1) unplaced.push(task);
  for (const { host } of open) {
    const keep = keeps.get(host.id);
    if (keep === undefined || keep.hasTurn || !fits(host, task.needs)) continue;
    if (isKeptFrom(keep, host, task, input.now)) keeps.set(host.id, { ...keep, hasTurn: true });
  }
}

/**
 * The nodes that keep room for the task. First come those that have a place for a gang's member,
 * and then those that have begun to keep room, until the choice is due.
 */
function chooseKeepers(
  { input }: Draft,
  task: Candidate,
  open: readonly Site[],
  hasPlace: (site: Site) => boolean,
): readonly Site[] {
  const { count = 1 } = task;
  const isStanding = (site: Site): boolean => standingChoice(input, task, site) !== undefined;
  const sites = sitesToKeep(task, open).filter(
    (site) => isStanding(site) || !task.skips?.(site.host.id, "keep"),
  );
  const busy = sites.filter((site) => !hasPlace(site));
  const chosen = [
    ...soonestFirst(sites.filter(hasPlace), likelyRoomAt, task, input.now),
    // Nodes of all releases must agree on which of two announcements stands.
    ...soonestFirst(busy.filter(isStanding), likelyRoomAt, task, input.now),
  ];
  const others = chosen.length < count ? busy.filter((site) => !isStanding(site)) : [];
  return [...chosen, ...soonestFirst(others, cautiousRoomAt, task, input.now)].slice(0, count);
}

function keepFor(draft: Draft, task: Candidate, sites: readonly Site[]): void {
  const rooms = sites.map((site) => ({ site, room: newKeep(draft, task, site) }));
  const until = untilLast(
    rooms.map(({ room }) => room),
    task.count ?? 1,
  );
  for (const { site, room } of rooms) {
    const keep = { ...room, until };
    // A node announces one choice. A task that waits for another resource must not undo it.
    const first = draft.keeps.get(site.host.id);
    const isStanding = standingChoice(draft.input, task, site) !== undefined;
    if (first === undefined || (isStanding && !competesFor(first, task)))
      draft.keeps.set(site.host.id, keep);
    site.keeps.push({ keep, nodes: new Set(task.nodes) });
    forgetPlaces(site);
  }
}

/**
 * A task lines up behind an earlier one that waits for the same resource, unless it has a node that
 * the earlier one cannot use.
 */
function sitesToKeep(task: Candidate, open: readonly Site[]): readonly Site[] {
  const rivalsOn = ({ keeps }: Site) => keeps.filter(({ keep }) => competesFor(keep, task));
  const rivals = open.filter(({ keeps }) => keeps.length > 0).flatMap(rivalsOn);
  return open.filter((site) => {
    const { id } = site.host;
    const ahead = site.keeps.length === 0 ? 0 : rivalsOn(site).length;
    if (task.skips?.(id, "start")) return false;
    return ahead > 0 ? ahead < lineLengthMax : !rivals.some(({ nodes }) => nodes.has(id));
  });
}

function standingChoice({ kept, now }: PlanInput, task: Candidate, { host }: Site) {
  const choice = kept.get(host.id);
  return choice?.id === planId(task) && now < choice.dueAt ? choice : undefined;
}

function newKeep({ input }: Draft, task: Candidate, site: Site): Keep {
  const { now, turns } = input;
  const id = planId(task);
  const dueAt =
    standingChoice(input, task, site)?.dueAt ?? now + Math.max(choiceMsMin, now - task.createdAt);
  const room = keepRoom(site.host, task, !task.skips?.(site.host.id, "stop"), now);
  // A task that waits behind kept room loses nothing to the short tasks that may use that room.
  const ahead = site.keeps.filter(({ keep }) => waitsBehind(keep, site.host, task, now));
  const until = Math.max(room.until, ...ahead.map(({ keep }) => keep.until));
  // Owners with smaller shares could otherwise refill its nodes for ever, and never wait for it.
  const hasTurn = turns.has(id) || (task.gang !== undefined && now - task.createdAt >= choiceMsMin);
  return { ...room, until, task: task.entry, id, dueAt: Math.round(dueAt), hasTurn };
}
