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
import { attemptKey } from "../../core/journal.ts";
import { limits } from "../../core/limits.ts";
import type { GpuCard } from "../../core/resources/gpus.ts";
import { noCapacity } from "../../core/resources/room.ts";
import type { GpuReading } from "../../ports/gpus.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Run, Runs } from "../execution/runs.ts";
import type { Workers } from "../execution/workers.ts";
import type { Announce } from "../membership/membership-loop.ts";
import type { Replica } from "../replica/replica.ts";
import type { OpenCommands } from "../streams/open-commands.ts";

interface GpuWatchDeps {
  readonly ports: Pick<EnginePorts, "clock" | "log" | "gpus">;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly workers: Workers;
  readonly runs: Runs;
  readonly picker: Picker;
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

/** Keeps the ledger's cards current, and knows who uses them. It has no timer of its own. */
export interface GpuWatch {
  /** False if `sample` does nothing. True also while `nvidia-smi` fails. */
  isWatching(): boolean;
  /** Begins to read the cards, unless a reading is recent or under way. */
  sample(): void;
  /** Samples, and waits at most this long for the result. */
  refresh(waitMs: number): Promise<void>;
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
  nextAt: number;
  listing?: Listing | undefined;
  problem?: string | undefined;
  failingSince?: number | undefined;
  underWay?: Promise<void> | undefined;
  published?: string;
}

/** A younger reading is shared, so any number of viewers cost the same. */
const freshMs = 1_000;
/** Failures count once they have lasted this long, which takes at least two calls. */
const toleratedMs = 3_000;
/** Many machines have `nvidia-smi` and no card, so lasting failures are retried less often. */
const retryMsMax = 60_000;

export function createGpuWatch(deps: GpuWatchDeps): GpuWatch {
  const { ports, options, runs } = deps;
  const configured = (options.capacity?.gpus ?? []).map((id) => ({ id }));
  const state: State = { deps, cards: configured, ended: [], nextAt: -Infinity };
  if (ports.gpus) runs.onFinish((_id, _attempt, run) => noteEnd(state, run));

  return {
    isWatching: () => ports.gpus !== undefined,
    sample: () => sample(state),
    async refresh(waitMs) {
      sample(state);
      if (state.underWay === undefined) return;
      const timeout = Promise.withResolvers<void>();
      const cancel = ports.clock.after(waitMs, timeout.resolve);
      await Promise.race([state.underWay, timeout.promise]).finally(cancel);
    },
    adopted() {
      deps.session.isAwaitingGpus = ports.gpus !== undefined && state.published === undefined;
      if (deps.session.isAwaitingGpus) publish(state, "nvidia-smi has not answered yet");
      if (state.listing === undefined) return;
      state.cards = state.cards.map(({ id, card }) => ({ id, card }));
      takeListing(state, state.listing);
    },
    useOf(id, attempt) {
      const run = runs.ofTask(id).find((each) => each.attempt === attempt);
      const reserved = run?.journal.reserved?.gpus ?? [];
      return reserved.map((gpu) =>
        figuresOf(
          state.cards.find((each) => each.id === gpu) ?? { id: gpu },
          attemptKey(id, attempt),
        ),
      );
    },
    cards: () => state.cards,
    problem: () => state.problem,
  };
}

function sample(state: State): void {
  const { ports, session } = state.deps;
  const now = ports.clock.monotonic();
  if (ports.gpus === undefined || state.underWay !== undefined || now < state.nextAt) return;
  state.ended = state.ended.filter(({ at }) => now - at < limits.gpuLingerMs);
  state.underWay = ports.gpus.read().then((reading) => {
    state.underWay = undefined;
    session.isAwaitingGpus = false;
    state.nextAt = ports.clock.monotonic() + freshMs;
    if (session.phase === "stopping") return;
    if (reading.kind === "listed") takeListing(state, reading);
    else takeFailure(state, reading.problem);
  });
}

function noteEnd(state: State, run: Run | undefined): void {
  if (run === undefined) return;
  const key = attemptKey(run.id, run.attempt);
  const hadCards =
    (run.journal.reserved?.gpus ?? []).length > 0 ||
    state.cards.some(({ use }) => use?.attempts.has(key));
  if (!hadCards) return;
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

function takeListing(state: State, listing: Listing): void {
  const { options, runs, session, ports } = state.deps;
  const earlier = new Map(state.cards.map((each) => [each.id, each]));
  const seen = new Map(state.cards.map(({ id, card }) => [id, card]));
  const known = identifyCards(seen, listing.cards, options.capacity ?? noCapacity);
  const attempts = [
    ...runs.all().flatMap((run) => (run.traits.isLocal ? attemptOf(state.deps, run) : [])),
    ...state.ended.map(({ attempt }) => attempt),
  ];
  state.cards = [...known].map(([id, card]): WatchedCard => {
    if (card === undefined) return { id };
    if (!workingCard(card, listing.cards) || lacksInstances(card))
      return { id, card, state: "broken" };
    const { use: before, idleSince = ports.clock.monotonic() } = earlier.get(id) ?? {};
    const processes = processesOn({ id, card, processes: listing.processes, attempts });
    const use = attributeCard({ id, card, processes, attempts, before });
    const isKept = attempts.some(
      ({ key, reserved, hasEnded }) =>
        !hasEnded && reserved.includes(id) && before?.attempts.has(key),
    );
    const idle = isKept && !use.isActive && { idleSince };
    return { id, card, use, state: stateOf(use, options), ...idle };
  });
  state.listing = listing;
  state.failingSince = undefined;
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
  const { ports, options } = state.deps;
  const now = ports.clock.monotonic();
  state.failingSince ??= now;
  const failingMs = now - state.failingSince;
  state.nextAt += Math.min(failingMs / 10, retryMsMax);
  if (state.listing !== undefined && failingMs < toleratedMs) return;
  const isConfigured = (options.capacity?.gpus ?? []).length > 0;
  const cardState = isConfigured ? undefined : "broken";
  state.cards = state.cards.map(({ id, card }) => ({ id, card, state: cardState }));
  state.listing = undefined;
  publish(state, problem);
}

function publish(state: State, problem: string | undefined): void {
  const { ports, session, workers, announce, picker } = state.deps;
  if (problem !== state.problem) {
    if (problem === undefined) ports.log.info("nvidia-smi reports all GPUs");
    else ports.log.warn(problem);
  }
  state.problem = problem;
  const cards = state.cards.map(offerOf);
  const isBlocking = cards.length === 0 || cards.some((card) => card.state === "broken");
  const gpus = { cards, ...(isBlocking && problem !== undefined && { problem }) };
  const text = JSON.stringify(gpus);
  if (text === state.published) return;
  state.published = text;
  workers.ledger.setGpus(gpus);
  // If MIG leaves fewer cards, the spare slots stay empty.
  workers.growGpuSlots(cards.length, ports.clock.now());
  if (session.served === undefined) return;
  announce();
  picker.pick();
}

function offerOf({ id, card, state }: WatchedCard): GpuCard {
  // A task gets only one instance of a card that MIG divides.
  const memoryBytes = card?.isMig ? undefined : card?.memoryBytesTotal;
  return {
    id,
    ...(card?.model !== undefined && { model: card.model }),
    ...(memoryBytes !== undefined && { memoryBytes }),
    ...(card?.parentUuid !== undefined && { parent: card.index }),
    ...(state !== undefined && { state }),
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
