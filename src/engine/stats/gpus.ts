import type { GpuReport, GpusView, GpuTaskView, GpuView } from "../../core/gpu/view.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { Member } from "../../core/membership/member.ts";
import { amountOf, gpuShareOf, wholeGpu } from "../../core/resources/resources.ts";
import { heldCards } from "../../core/resources/room.ts";
import { attemptKey } from "../../core/store/journal.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Runs } from "../execution/runs.ts";
import type { Workers } from "../execution/workers.ts";
import type { Members } from "../membership/members.ts";
import type { KeptRooms } from "../query/kept-reason.ts";
import type { Replica } from "../replica/replica.ts";
import type { GpuWatch, WatchedCard } from "./gpu-watch.ts";

export interface GpusDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly members: Members;
  readonly runs: Runs;
  readonly gpuWatch: GpuWatch;
  readonly workers: Workers;
  readonly keptRooms: KeptRooms;
}

const timeoutMs = limits.gpuLookWaitMs + 1_500;

/** Live figures are not gossiped, so this sends one request to each node with GPUs. */
export async function gatherGpus(deps: GpusDeps): Promise<GpusView> {
  const asked = deps.members
    .all()
    .filter(({ status }) => status !== "left" && status !== "retired")
    .filter(({ member, status }) => status !== "dead" || !deps.members.sleeps(member.id))
    .map(({ member }) => member)
    .filter(({ capacity, gpus }) => amountOf(capacity, "gpus") > 0 || gpus?.problem !== undefined)
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const reports = await Promise.all(asked.map((member) => ask(deps, member)));
  return {
    gpus: reports.flatMap((report) => report?.gpus ?? []),
    nodes: reports.flatMap((report) => report?.node ?? []),
    missingNodes: asked.flatMap(({ name }, index) => (reports[index] ? [] : name)),
  };
}

async function ask(deps: GpusDeps, { id }: Member): Promise<GpuReport | undefined> {
  const { options, members } = deps;
  if (id === options.nodeId) return reportGpus(deps);
  if (!members.isAlive(id)) return undefined;
  const response = await members.rpc.call(id, { kind: "gpus" }, timeoutMs);
  return response?.kind === "gpus" ? response.report : undefined;
}

export async function reportGpus(deps: GpusDeps): Promise<GpuReport> {
  const { options, gpuWatch } = deps;
  await gpuWatch.look();
  const problem = gpuWatch.problem() ?? null;
  const busyMemoryBytes = options.gpuBusyMemoryBytes ?? null;
  const readingMs = gpuWatch.tookMs();
  const slow = readingMs >= limits.gpuLookWaitMs && { readingMs };
  return { node: { name: options.name, problem, busyMemoryBytes, ...slow }, gpus: localGpus(deps) };
}

export function localGpus(deps: GpusDeps): readonly GpuView[] {
  const keptFor = deps.keptRooms.list().find(({ node }) => node === deps.options.nodeId)?.record.id;
  const held = heldCards(deps.workers.ledger.room());
  return deps.gpuWatch
    .cards()
    .map((card) => viewOf(deps, card, held.includes(card.id) ? keptFor : undefined));
}

function viewOf(deps: GpusDeps, watched: WatchedCard, keptFor: TaskId | undefined): GpuView {
  const now = deps.ports.clock.monotonic();
  const { id, use, state, idleSince = now } = watched;
  const tasks = tasksOn(deps, watched);
  const isReserved = tasks.some(({ share }) => share > 0);
  const idleMs = Math.round(now - idleSince);
  return {
    node: deps.options.name,
    id,
    state: isReserved && state !== "broken" ? "reserved" : (state ?? "free"),
    ...figuresOf(watched),
    idleMs: isReserved && idleMs >= limits.gpuIdleMs ? idleMs : null,
    ...(keptFor && !isReserved && { keptFor }),
    ...(watched.card?.isMig && { isDivided: true }),
    ...(!deps.gpuWatch.isCurrent() && { isStale: true }),
    tasks,
    others: use?.others ?? [],
  };
}

function figuresOf({ card, use }: WatchedCard) {
  const { model = null, memoryBytesTotal = null } = card ?? {};
  const { load = null, memoryBytes = null } = (use && card) ?? {};
  return { model, load, memoryBytes, memoryBytesTotal };
}

function tasksOn({ runs, replica }: GpusDeps, card: WatchedCard): readonly GpuTaskView[] {
  const memory = card.use?.attempts;
  const parent = card.card?.parentUuid && card.card.index;
  const covers = (gpu: string): boolean => gpu === card.id || gpu === parent;
  return runs.all().flatMap(({ id, attempt, journal: { reserved } }) => {
    const key = attemptKey(id, attempt);
    const share = reserved?.gpus?.some(covers) ? gpuShareOf(reserved.amounts) / wholeGpu : 0;
    if (share === 0 && !memory?.has(key)) return [];
    return { id, ...labelsOf(replica, id), share, memoryBytes: memory?.get(key) ?? null };
  });
}

function labelsOf(replica: Replica, id: TaskId) {
  const record = replica.live(id)?.working;
  if (record === undefined) return { name: "", owner: "", preemptible: false };
  const { name, member, type, preemptible = false } = record.decided.spec;
  const group = member && replica.live(member.group)?.working.decided.spec;
  return {
    name: (name ?? group?.name ?? type).slice(0, limits.gpuNameCharactersMax),
    owner: replica.rows.ownerOf(record),
    preemptible,
  };
}
