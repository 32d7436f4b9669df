// Keeps the tasks that lack a resource out of plans, until that resource changes hands.
// @see docs/protocol.md#when-plans-are-made

import type { NodeId } from "../ids.ts";
import { holdFor, lacks, type Room } from "../resources/room.ts";
import { addCount } from "../stats/histogram.ts";
import { type Host, type Occupant, without } from "./host.ts";
import { mayBackfill } from "./kept-room.ts";
import {
  type Candidate,
  type Keep,
  lineLengthMax,
  type Plan,
  type PlanInput,
  planPlacements,
} from "./plan.ts";
import { isClosedTo } from "./preemption.ts";
import type { WaitingTask } from "./ready-queue.ts";

type Tasks = readonly WaitingTask[];

/** The waiting tasks that cannot start on any node. Each stands for the rest of its queue. */
export interface SetAside {
  /** False for all tasks until the next plan, if that may move room which some of them lack. */
  has(task: WaitingTask): boolean;
  /** The tasks of a queue that a plan needs. `admitted` returns those that the cap allows. */
  select(head: WaitingTask | undefined, admitted: () => Tasks): Tasks;
  /** Makes a plan, and sets tasks aside. `inputOf` must `select` the tasks of each queue. */
  plan<Input extends PlanInput>(inputOf: () => Input): { input: Input; plan: Plan };
  /** Call this when a task with these resources starts, ends or leaves its queue. */
  wake(names: readonly string[]): void;
  /** Call this when anything else has changed. */
  clear(): void;
}

/** Why a task cannot start. */
interface Shortage {
  /** One resource for each of its nodes. */
  readonly names: readonly string[];
  /** Equal for tasks that lack the same resources on the same nodes, behind the same kept room. */
  readonly key: string;
  /** It keeps room, or may come to keep some, so it stays in the plans. */
  readonly isInFront: boolean;
}

const overCap: Shortage = { names: ["gpus"], key: "cap", isInFront: false };
const none: Tasks = [];

interface State {
  readonly front: Map<WaitingTask, Shortage>;
  readonly behind: Map<WaitingTask, Shortage>;
  /** Every resource that one of them lacks, and possibly others. */
  readonly lacking: Set<string>;
  hasWoken: boolean;
}

export function createSetAside(): SetAside {
  const state: State = { front: new Map(), behind: new Map(), lacking: new Set(), hasWoken: false };
  const { front, behind } = state;
  return {
    has: (task) => !state.hasWoken && (behind.has(task) || front.has(task)),
    select(head, admitted) {
      if (head === undefined || behind.has(head)) return none;
      if (front.has(head)) return [head];
      const tasks = admitted();
      if (tasks.length === 0 && head.gang === undefined) add(state, head, overCap);
      return tasks;
    },
    plan: (inputOf) => makePlan(state, inputOf),
    wake(names) {
      for (const name of names) if (state.lacking.delete(name)) wake(state, name);
    },
    clear: () => clear(state),
  };
}

function add({ front, behind, lacking }: State, task: WaitingTask, shortage: Shortage): void {
  front.delete(task);
  behind.delete(task);
  (shortage.isInFront ? front : behind).set(task, shortage);
  for (const name of shortage.names) lacking.add(name);
}

function wake(state: State, name: string): void {
  for (const shortages of [state.front, state.behind]) {
    for (const [task, { names }] of shortages) {
      if (!names.includes(name)) continue;
      shortages.delete(task);
      // Its kept room may move, which matters only to the tasks that lack some of that.
      state.hasWoken ||= Object.keys(task.needs.resources ?? {}).some((each) =>
        state.lacking.has(each),
      );
    }
  }
}

function clear({ front, behind, lacking }: State): void {
  for (const each of [front, behind, lacking]) each.clear();
}

function makePlan<Input extends PlanInput>(
  state: State,
  inputOf: () => Input,
): { input: Input; plan: Plan } {
  const isPartial = state.behind.size > 0;
  const input = inputOf();
  const plan = planPlacements(input);
  const found = shortagesIn(plan, input);
  // The tasks in front stand for those behind them, and any waiting task can forbid a stop.
  const hasMoved = [...state.front].some(([task, { key }]) => found.get(task)?.key !== key);
  if (hasMoved || plan.starts.some(({ victims }) => victims.length > 0)) {
    clear(state);
    if (isPartial) return makePlan(state, inputOf);
  }
  for (const [task, shortage] of found) add(state, task, shortage);
  state.hasWoken = false;
  return { input, plan };
}

/** The most that a task could get on a node, and the room that tasks ahead of it keep there. */
interface Offer {
  readonly room: Room;
  readonly keeps: readonly { readonly keep: Keep; readonly left: Room }[];
}

function shortagesIn(plan: Plan, { hosts, now }: PlanInput): Map<WaitingTask, Shortage> {
  const ordinary = new Map(hosts.map((host) => [host.id, offerOf(plan, host, mayStop)]));
  const preemptible = new Map(hosts.map((host) => [host.id, offerOf(plan, host, isOverdue)]));
  const keepers = new Set([...plan.lines.values()].flat().map(({ task }) => task));
  const ahead = new Set<WaitingTask>();
  const counts = new Map<string, number>();
  const shortages = new Map<WaitingTask, Shortage>();
  for (const task of plan.reached) {
    const found = shortageOf(task, task.needs.preemptible ? preemptible : ordinary, ahead, now);
    ahead.add(task.entry);
    if (found === undefined) continue;
    addCount(counts, found.key, 1);
    const isInFront = keepers.has(task.entry) || (counts.get(found.key) ?? 0) <= lineLengthMax;
    shortages.set(task.entry, { ...found, isInFront });
  }
  return shortages;
}

function isOverdue({ allowance }: Occupant): boolean {
  return allowance?.isOver === true;
}

function mayStop(attempt: Occupant): boolean {
  return attempt.isPreemptible === true || isOverdue(attempt);
}

function offerOf({ lines }: Plan, host: Host, isVictim: (attempt: Occupant) => boolean): Offer {
  const rest = without(host, host.occupants.filter(isVictim));
  const { room } = rest;
  const line = (lines.get(host.id) ?? []).filter(({ task }) => !isClosedTo(task, host, rest));
  const keeps = line.map((keep) => ({ keep, left: { ...room, ...holdFor(keep.task.needs) } }));
  return { room, keeps };
}

/** If a task lacks several resources, the one that changes hands least often counts. */
const commonResources = ["memory", "cpus"];

function shortageOf(
  task: Candidate,
  offers: ReadonlyMap<NodeId, Offer>,
  ahead: ReadonlySet<WaitingTask>,
  now: number,
): Omit<Shortage, "isInFront"> | undefined {
  const { needs, nodes, skips, gang } = task;
  // A gang, or a task with its own rules, does not stand for its queue.
  if (needs.resources === undefined || skips !== undefined || gang !== undefined) return undefined;
  const needed = Object.keys(needs.resources).toSorted(
    (a, b) => commonResources.indexOf(a) - commonResources.indexOf(b),
  );
  const isBinding = (keep: Keep): boolean => ahead.has(keep.task) && !mayBackfill(keep, task, now);
  function lackOn({ room, keeps }: Offer): { name: string; keptFor?: string } | undefined {
    for (const name of needed) {
      if (lacks(name, needs, room)) return { name };
      const kept = keeps.find(({ keep, left }) => isBinding(keep) && lacks(name, needs, left));
      if (kept !== undefined) return { name, keptFor: kept.keep.id };
    }
    return undefined;
  }
  const names: string[] = [];
  let key = "";
  for (const node of nodes) {
    const offer = offers.get(node);
    if (offer === undefined) continue;
    const lack = lackOn(offer);
    if (lack === undefined) return undefined;
    if (!names.includes(lack.name)) names.push(lack.name);
    key += `${node} ${lack.name} ${lack.keptFor ?? ""},`;
  }
  return { names, key };
}
