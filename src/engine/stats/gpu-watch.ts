import {
  attributeCard,
  type CardUse,
  type GpuAttempt,
  processesOn,
} from "../../core/gpu/attribute.ts";
import { identifyCards, renumberedCards, workingCard } from "../../core/gpu/identify.ts";
import type { SmiCard } from "../../core/gpu/smi.ts";
import type { GpuUse } from "../../core/gpu/view.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { GpuCard } from "../../core/resources/gpus.ts";
import { amountOf } from "../../core/resources/resources.ts";
import { noCapacity } from "../../core/resources/room.ts";
import { type Needs, needsOf } from "../../core/spec/needs.ts";
import { attemptKey } from "../../core/store/journal.ts";
import type { GpuReading } from "../../ports/gpus.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Run, Runs } from "../execution/runs.ts";
import type { Workers } from "../execution/workers.ts";
import type { Announce } from "../membership/membership-loop.ts";
import type { PoolQueues } from "../pools/pool-queues.ts";
import type { Gangs } from "../query/gangs.ts";
import type { Replica } from "../replica/replica.ts";
import type { OpenCommands } from "../streams/open-commands.ts";
import { createGpuReader, type GpuReader } from "./gpu-reader.ts";

interface GpuWatchDeps {
  readonly ports: Pick<EnginePorts, "clock" | "log" | "gpus">;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly workers: Workers;
  readonly runs: Runs;
  readonly picker: Picker;
  readonly gangs: Gangs;
  readonly poolQueues: PoolQueues;
  readonly announce: Announce;
  readonly openCommands: OpenCommands;
}

export interface WatchedCard {
  readonly id: string;
  /** As last seen. Its figures are current only if `use` is set. */
  readonly card?: SmiCard | undefined;
  readonly use?: CardUse;
  readonly state?: GpuCard["state"];
  /** Since when the same tasks have reserved it without computing, on the monotonic clock. */
  readonly idleSince?: number | undefined;
}

/** Keeps the ledger's cards current while they are needed, and knows who uses them. */
export interface GpuWatch extends Omit<GpuReader, "wake"> {
  /** Call it once a starting node has adopted its attempts, to which the cards' use may belong. */
  adopted(): void;
  /** The cards that the attempt has reserved. */
  useOf(id: TaskId, attempt: number): readonly GpuUse[];
  cards(): readonly WatchedCard[];
  problem(): string | undefined;
}

type Listing = Extract<GpuReading, { kind: "listed" }>;

/** Times are on the monotonic clock. */
interface State {
  readonly deps: GpuWatchDeps;
  cards: readonly WatchedCard[];
  ended: { readonly attempt: GpuAttempt; readonly at: number }[];
  listing?: Listing | undefined;
  problem?: string | undefined;
  hasFailed?: boolean;
  isLate?: boolean;
  published?: string;
}

export function createGpuWatch(deps: GpuWatchDeps): GpuWatch {
  const { ports, options, runs } = deps;
  const configured = (options.capacity?.gpus ?? []).map((id) => ({ id }));
  const state: State = { deps, cards: configured, ended: [] };
  if (ports.gpus) runs.onFinish((_id, _attempt, run) => noteEnd(state, run));

  const reader: GpuReader = createGpuReader(ports, {
    isNeeded: () => isNeeded(state),
    hasProblem: () => state.problem !== undefined,
    hasBusyCard: () => state.cards.some(isBusy),
    take: (reading) => takeReading(state, reading, reader.tookMs()),
    late: () => noteLate(state),
    forget: () => publish(state, state.problem, state.cards.map(withoutOutsideUse)),
  });
  // After a failure, the cards are either broken or offered unwatched.
  const isKnown = () => reader.isCurrent() || state.hasFailed === true;
  if (ports.gpus) deps.session.gpuUse = { isKnown, watch: reader.wake };
  if (ports.gpus) runs.onStart(() => wakeIfReserved(state, reader));
  const cards = () => (reader.isCurrent() ? state.cards : state.cards.map(withoutFigures));

  return {
    ...reader,
    adopted() {
      deps.session.isAwaitingGpus = ports.gpus !== undefined && state.published === undefined;
      if (deps.session.isAwaitingGpus) publish(state, "nvidia-smi has not answered yet");
      wakeIfReserved(state, reader);
      if (state.listing === undefined) return;
      state.cards = state.cards.map(({ id, card }) => ({ id, card }));
      takeListing(state, state.listing);
    },
    useOf(id, attempt) {
      const run = runs.ofTask(id).find((each) => each.attempt === attempt);
      const reserved = run?.journal.reserved?.gpus ?? [];
      return reserved.map((gpu) =>
        figuresOf(cards().find((each) => each.id === gpu) ?? { id: gpu }, attemptKey(id, attempt)),
      );
    },
    cards,
    problem: () => state.problem,
  };
}

function withoutFigures({ id, card, state }: WatchedCard): WatchedCard {
  return { id, card, state };
}

function withoutOutsideUse(watched: WatchedCard): WatchedCard {
  return watched.state === "broken" ? watched : { ...watched, state: undefined };
}

function isBusy({ state }: WatchedCard): boolean {
  return state === "busy";
}

function wakeIfReserved(state: State, reader: GpuReader): void {
  if (amountOf(state.deps.workers.ledger.room().used, "gpus") > 0) reader.wake();
}

function isNeeded(state: State): boolean {
  const { runs, picker } = state.deps;
  if (state.ended.length > 0 || runs.all().some((run) => hasCards(state, run))) return true;
  if (picker.awaitsOwnGpus()) return true;
  const mayBeInTheWay = state.problem !== undefined || state.cards.some(isBusy);
  return mayBeInTheWay && unqueuedNeeds(state.deps).some(picker.mayUseOwnGpus);
}

/** Gangs and the tasks of pools join the picker's queues only once enough nodes can run them. */
function unqueuedNeeds({ gangs, poolQueues }: GpuWatchDeps): readonly Needs[] {
  const due = gangs.waiting().filter(({ id }) => gangs.standingOf(id) !== undefined);
  return [
    ...due.map(({ decided }) => needsOf(decided.spec)),
    ...poolQueues.names().flatMap((name) => poolQueues.of(name)?.needs() ?? []),
  ];
}

function noteLate(state: State): void {
  if (state.listing === undefined) return;
  state.isLate = true;
  publish(state, state.problem, state.cards.map(withoutOutsideUse));
}

function takeReading(state: State, reading: GpuReading, tookMs: number): void {
  const { ports, session, picker } = state.deps;
  const askedAt = ports.clock.monotonic() - tookMs;
  session.isAwaitingGpus = false;
  state.ended = state.ended.filter(({ at }) => askedAt - at < limits.gpuLingerMs);
  state.isLate = false;
  state.hasFailed = reading.kind === "failed";
  if (reading.kind === "listed") takeListing(state, reading, askedAt);
  else takeFailure(state, reading.problem);
  if (session.served !== undefined) picker.pick();
}

function hasCards(state: State, run: Run): boolean {
  if ((run.journal.reserved?.gpus ?? []).length > 0) return true;
  return state.cards.some(({ use }) => use?.attempts.has(attemptKey(run.id, run.attempt)));
}

function noteEnd(state: State, run: Run | undefined): void {
  if (run === undefined || !hasCards(state, run)) return;
  const attempt = { ...attemptOf(state.deps, run), hasEnded: true };
  state.ended.push({ attempt, at: state.deps.ports.clock.monotonic() });
}

function attemptOf({ replica, openCommands }: GpuWatchDeps, run: Run): GpuAttempt {
  const { id, attempt, journal } = run;
  const started = replica.live(id)?.working.started[attempt];
  return {
    key: attemptKey(id, attempt),
    id,
    pids: [...(started ? [started] : []), ...openCommands.processesIn(id)].map(({ pid }) => pid),
    reserved: journal.reserved?.gpus ?? [],
    isContainer: journal.image !== undefined,
    hasEnded: false,
  };
}

function takeListing(state: State, listing: Listing, askedAt = -Infinity): void {
  const { options, runs, session, ports } = state.deps;
  const { isComplete } = listing;
  const earlier = new Map(state.cards.map((each) => [each.id, each]));
  const seen = new Map(state.cards.map(({ id, card }) => [id, card]));
  const known = identifyCards(seen, listing.cards, options.capacity ?? noCapacity);
  const attempts = [
    ...runs.all().flatMap((run) => (run.traits.isLocal ? attemptOf(state.deps, run) : [])),
    ...state.ended.map(({ attempt, at }) => ({ ...attempt, hadEnded: at < askedAt })),
  ];
  state.cards = [...known].map(([id, card]): WatchedCard => {
    if (card === undefined) return { id };
    if (!workingCard(card, listing.cards) || lacksInstances(card))
      return { id, card, state: "broken" };
    const { use: before, idleSince = ports.clock.monotonic() } = earlier.get(id) ?? {};
    const processes = processesOn({ id, card, processes: listing.processes, attempts });
    const use = attributeCard({ id, card, processes, attempts, before, isComplete });
    const isKept = attempts.some(
      ({ key, reserved, hasEnded }) =>
        !hasEnded && reserved.includes(id) && before?.attempts.has(key),
    );
    const idle = isKept && !use.isActive && { idleSince };
    return { id, card, use, state: stateOf(use, options), ...idle };
  });
  state.listing = listing;
  session.knownGpus = known;
  session.renumberedGpus = renumberedCards(known, listing.cards);
  publish(state, whyBroken(state.cards));
}

/** CUDA cannot use such a card. */
function lacksInstances(card: SmiCard | undefined): boolean {
  return card?.instances?.length === 0;
}

function whyBroken(cards: readonly WatchedCard[]): string | undefined {
  const broken = cards.filter(({ state }) => state === "broken");
  const byCause = Map.groupBy(broken, ({ card }) =>
    lacksInstances(card) ? "MIG is on, but there are no instances on" : "nvidia-smi cannot reach",
  );
  const texts = [...byCause].map(
    ([cause, all]) => `${cause} GPU ${all.map(({ id }) => id).join(", ")}`,
  );
  return texts.join("; ").slice(0, limits.gpuProblemCharactersMax) || undefined;
}

function stateOf({ outsideBytes }: CardUse, { gpuBusyMemoryBytes = Infinity }: EngineOptions) {
  if (outsideBytes === undefined) return undefined;
  return outsideBytes >= gpuBusyMemoryBytes ? "busy" : "outside";
}

function takeFailure(state: State, problem: string): void {
  const { options } = state.deps;
  const isConfigured = (options.capacity?.gpus ?? []).length > 0;
  const cardState = isConfigured ? undefined : "broken";
  state.cards = state.cards.map(({ id, card }) => ({ id, card, state: cardState }));
  state.listing = undefined;
  publish(state, problem);
}

function publish(state: State, problem: string | undefined, watched = state.cards): void {
  const { ports, session, workers, announce } = state.deps;
  if (problem !== state.problem) {
    if (problem === undefined) ports.log.info("nvidia-smi reports all GPUs");
    else ports.log.warn(problem);
  }
  state.problem = problem;
  session.busyGpus = state.cards.filter(isBusy).map(({ id }) => id);
  const cards = watched.map(offerOf);
  const isBlocking = cards.length === 0 || cards.some((card) => card.state === "broken");
  const gpus = {
    cards,
    ...(isBlocking && problem !== undefined && { problem }),
    ...(state.isLate && { isReading: true }),
  };
  const text = JSON.stringify(gpus);
  if (text === state.published) return;
  state.published = text;
  workers.ledger.setGpus(gpus);
  // If MIG leaves fewer cards, the spare slots stay empty.
  workers.growGpuSlots(cards.length, ports.clock.now());
  if (session.served !== undefined) announce();
}

function offerOf({ id, card, use, state }: WatchedCard): GpuCard {
  // A task gets only one instance of a card that MIG divides.
  const memoryBytes = card?.isMig ? undefined : card?.memoryBytesTotal;
  return {
    id,
    ...(card?.model !== undefined && { model: card.model }),
    ...(memoryBytes !== undefined && { memoryBytes }),
    ...(card?.parentUuid !== undefined && { parent: card.index }),
    ...(state !== undefined && { state }),
    ...(state === "busy" && use?.outsider !== undefined && { usedBy: use.outsider }),
  };
}

function figuresOf({ id, card, use }: WatchedCard, key: string): GpuUse {
  const { model, load, memoryBytesTotal } = card ?? {};
  const memoryBytes = use?.attempts.get(key);
  return {
    id,
    ...(model !== undefined && { model }),
    // The load of an earlier reading is another task's.
    ...(use?.attempts.has(key) && load !== undefined && { load }),
    ...(memoryBytes !== undefined && { memoryBytes }),
    ...(memoryBytesTotal !== undefined && { memoryBytesTotal }),
  };
}
