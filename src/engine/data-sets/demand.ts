// Fetches the data of waiting tasks before they are claimed, and gossips what this node has.
// @see docs/protocol.md#data-before-the-claim

import { sameData } from "../../core/compare.ts";
import { type DataSite, isTurnToFetch } from "../../core/data/fetch-turn.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { type DataFacts, treeId } from "../../core/membership/data-facts.ts";
import { fits, noTimeLimit, withArrivals, without } from "../../core/placement/host.ts";
import { nodesNeeded } from "../../core/placement/local-directory.ts";
import { rendezvousOrder } from "../../core/placement/rank.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { DataTree } from "../../core/spec/data-use.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { awaitsGang } from "../../core/task/start-blocker.ts";
import type { Loop, Resettable } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import { createWorkQueue } from "../base/work-queue.ts";
import type { DataFetcher } from "../data-trees/fetcher.ts";
import type { DataTrees } from "../data-trees/trees.ts";
import type { GpuCap } from "../dispatch/gpu-cap.ts";
import { type HostsDeps, liveHost } from "../dispatch/hosts.ts";
import type { Picker } from "../dispatch/picker.ts";
import { declines, type WallTimeDeps } from "../execution/wall-time.ts";
import { absentData, transferOf } from "../health/absent-data.ts";
import { withLocalFiles } from "../health/explain-health.ts";
import type { Announce } from "../membership/membership-loop.ts";
import type { StartGate } from "../query/start-gate.ts";
import type { DataUsers } from "../replica/data-index.ts";
import { type CopiesDeps, fetchOrderOf } from "./copies.ts";

type DemandDeps = CopiesDeps &
  HostsDeps &
  WallTimeDeps & {
    readonly ports: EnginePorts;
    readonly session: Session;
    readonly startGate: StartGate;
    readonly gpuCap: GpuCap;
    readonly picker: Picker;
    readonly dataTrees: DataTrees;
    readonly dataFetcher: DataFetcher;
    readonly announce: Announce;
  };

export interface Demand extends Loop, Resettable {
  /** Whether a waiting task that this node could run has, or is getting, all its data here. */
  awaits(tree: DataTree): boolean;
}

/** Monotonic times of tasks that could start. */
interface Wait {
  readonly since: number;
  quietSince: number;
}

interface State {
  readonly deps: DemandDeps;
  readonly waits: WeakMap<DataUsers, Wait>;
  awaited: Set<DataTree>;
}

/** It is also the interval at which `ps` sees progress. */
const reviewMs = 1_000;
/** More waiting tasks than this make every node fetch anyway. */
const tasksCountedMax = 256;
const tasksScannedMax = 2_000;

export function createDemand(deps: DemandDeps): Demand {
  const { ports, dataIndex, dataTrees, dataFetcher, picker } = deps;
  const state: State = { deps, waits: new WeakMap(), awaited: new Set() };
  const queue = createWorkQueue<"review">(deps, {
    name: "data_demand",
    concurrency: 1,
    work: () => review(state),
    onError(error) {
      ports.log.warn("failed to review the data of waiting tasks", { error });
      return reviewMs;
    },
    scan: () => reviewNow(),
  });
  const reviewNow = (): void => queue.add("review");
  // The tasks of a large array come and go all the time.
  dataIndex.onUse(() => queue.addIn("review", 20));
  dataIndex.onVersion((after) => {
    reviewNow();
    if (after === undefined && queue.isStarted()) picker.reconsiderHeld();
  });
  dataTrees.onChange(reviewNow);
  dataFetcher.onChange(reviewNow);
  return { ...queue, awaits: (tree) => state.awaited.has(tree) };
}

function review(state: State): number | undefined {
  const { deps } = state;
  const { dataIndex, dataFetcher } = deps;
  const users = [...dataIndex.users()];
  state.awaited = new Set(users.flatMap((group) => serve(state, group)));
  const needed = users.flatMap(({ uses }) => uses.flatMap(({ tree }) => tree ?? []));
  // A transfer goes on while any unfinished task needs its files, wherever that runs.
  for (const tree of dataFetcher.transfers().keys())
    if (needed.includes(tree)) fetchTree(deps, tree);
  publish(deps, [...state.awaited, ...needed]);
  return users.length + dataFetcher.transfers().size > 0 ? reviewMs : undefined;
}

function fetchTree(deps: DemandDeps, tree: DataTree): void {
  const [version] = deps.dataIndex.withTree(tree);
  if (version !== undefined) void deps.dataFetcher.fetch(fetchOrderOf(deps, version));
}

/** Returns the group's trees if its tasks may start here once those are whole. */
function serve({ deps, waits }: State, group: DataUsers): readonly DataTree[] {
  const { ports, options, members, dataTrees } = deps;
  const trees = group.uses.flatMap(({ tree }) => tree ?? []);
  const absent = trees.filter((tree) => !dataTrees.isWhole(tree));
  const waiting = waitingIn(deps, group, absent.length === 0 ? 1 : tasksCountedMax);
  const [first] = waiting;
  if (first === undefined) {
    waits.delete(group);
    return [];
  }
  const { spec } = first.decided;
  const nodes = withLocalFiles(deps, first, members.preferred(needsOf(spec)));
  if (!nodes.includes(options.nodeId) || declines(deps, first)) return [];
  if (absent.length === 0) return trees;
  if (deps.gpuCap.why(first) !== undefined) return [];
  const now = ports.clock.monotonic();
  const wait = waits.get(group) ?? { since: now, quietSince: now };
  waits.set(group, wait);
  const ordered = members.sleepersLast(rendezvousOrder(ports.hash, trees.join(), nodes));
  const sites = ordered.flatMap((node) => siteOf(deps, spec, node, waiting.length) ?? []);
  if (sites.some(({ state }) => state === "fetching")) wait.quietSince = now;
  const isFetching = sites.some(({ id, state }) => id === options.nodeId && state === "fetching");
  const demand = {
    tasks: waiting.length,
    nodesNeeded: nodesNeeded(spec),
    waitedMs: now - wait.since,
    quietMs: now - wait.quietSince,
  };
  if (!isFetching && !isTurnToFetch(options.nodeId, sites, demand)) return [];
  for (const tree of absent) fetchTree(deps, tree);
  return trees;
}

/** The tasks that lack only a node. The members of a gang wait for each other's nodes too. */
function waitingIn({ replica, startGate }: DemandDeps, { ids }: DataUsers, countMax: number) {
  const waiting: TaskRecord[] = [];
  let scanned = 0;
  for (const id of ids) {
    scanned += 1;
    if (waiting.length === countMax || scanned > tasksScannedMax) break;
    const record = replica.live(id)?.published;
    if (record?.decided.value.phase !== "OPEN") continue;
    const blocker = startGate.blocker(record);
    if (blocker === undefined || awaitsGang(blocker)) waiting.push(record);
  }
  return waiting;
}

/** Undefined if the node has just failed to get the data. */
function siteOf(deps: DemandDeps, spec: TaskSpec, id: NodeId, tasks: number): DataSite | undefined {
  const absent = absentData(deps, spec, id);
  if (absent.length === 0) return { id, state: "has", places: 0 };
  const states = absent.map(({ tree }) => transferOf(deps, id, tree)?.state);
  if (states.includes("failed")) return undefined;
  const state = states.includes(undefined) ? "lacks" : "fetching";
  return { id, state, ...placesOn(deps, spec, id, nodesNeeded(spec) > 1 ? 1 : tasks) };
}

function placesOn(deps: DemandDeps, spec: TaskSpec, node: NodeId, placesMax: number) {
  const needs = needsOf(spec);
  const arrival = { id: "" as TaskId, priority: spec.priority, limit: noTimeLimit, needs };
  let host = liveHost(deps, node);
  let places = 0;
  for (; places < placesMax && fits(host, needs); places += 1) host = withArrivals(host, [arrival]);
  if (places > 0 || spec.preemptible) return { places };
  const victims = host.occupants.filter(({ isPreemptible }) => isPreemptible);
  return fits(without(host, victims), needs) ? { places: 1, hasVictims: true } : { places: 0 };
}

/** `needed` has the most urgent trees first. */
function publish(deps: DemandDeps, needed: readonly DataTree[]): void {
  const { ports, session, dataTrees, dataFetcher } = deps;
  const byUse = dataTrees.all().toSorted((a, b) => b.usedAt - a.usedAt);
  const whole = [...new Set([...needed, ...byUse.map(({ tree }) => tree)])].filter(
    dataTrees.isWhole,
  );
  const facts: DataFacts = {
    held: whole
      .slice(0, limits.dataHeldMax)
      .map((tree) => treeId(ports.hash, tree))
      .toSorted(),
    transfers: [...dataFetcher.transfers()]
      .slice(0, limits.dataTransfersMax)
      .map(([tree, progress]) => Object.assign({ id: treeId(ports.hash, tree) }, progress)),
  };
  if (sameData(facts, session.dataFacts ?? { held: [], transfers: [] })) return;
  session.dataFacts = facts;
  deps.announce();
}
