import { type LogSizes, logStart } from "../../../../core/log/order.ts";
import type { LogPlaces, PositionedPlace } from "../../../../core/log/places.ts";

type Found = LogPlaces<PositionedPlace>;

/** Counts the matches in a log, and lists those around a position or else the last. */
export type LogFinder = (
  text: string,
  around: LogSizes | undefined,
  signal: AbortSignal,
) => Promise<Found>;

/** The result of a search, and the match that the user is at. */
interface Matches {
  readonly found: Found;
  /** An index into `found.places`, or -1 if the user is at no match. */
  readonly index: number;
}

type Step = "previous" | "next";

/** One search of a log. */
type Find = (around: LogSizes | undefined) => Promise<Found>;

interface SearchView {
  /** Undefined until the first result. */
  readonly matches: Matches | undefined;
  /** A new object each time that the user moves to a match. */
  readonly visit: object;
  readonly isBusy: boolean;
  readonly error: unknown;
}

/** The search of one log for one text. */
interface Searcher {
  view(): SearchView;
  /** Does nothing if a step has started the search. */
  start(): void;
  step(step: Step): void;
  /** While a task runs, and once after it has ended, its matches are counted again. */
  setLive(isLive: boolean): void;
  stop(): void;
}

interface SearchListener {
  readonly show: (place: PositionedPlace) => void;
  readonly onChange: () => void;
}

/** Counting again takes at most a twentieth of the time, however long the log is. */
const recountPause = { msMin: 2_000, factor: 20 };

export function createSearcher(
  finder: LogFinder,
  text: string,
  listener: SearchListener,
): Searcher {
  const stopped = new AbortController();
  const { signal } = stopped;
  let view: SearchView = { matches: undefined, visit: {}, isBusy: false, error: undefined };
  /** Steps take turns, so that none is lost while the node searches. */
  let queue: Promise<void> | undefined;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let isLive = false;

  function update(change: Partial<SearchView>): void {
    view = { ...view, ...change };
    listener.onChange();
  }

  function enqueue(act: () => Promise<void>): void {
    queue = Promise.resolve(queue)
      .then(act)
      .catch((error: unknown) => {
        if (!signal.aborted) update({ error, isBusy: false });
      });
  }

  async function find(around: LogSizes | undefined): Promise<Found> {
    clearTimeout(timer);
    const startedAt = performance.now();
    const wasLive = isLive;
    const found = await finder(text, around, signal);
    signal.throwIfAborted();
    const pauseMs = recountPause.factor * (performance.now() - startedAt);
    if (wasLive) timer = setTimeout(enqueue, Math.max(recountPause.msMin, pauseMs), countAgain);
    return found;
  }

  async function countAgain(): Promise<void> {
    if (view.matches) update({ matches: await recount(view.matches, find), error: undefined });
  }

  async function move(step: Step): Promise<void> {
    update({ isBusy: true });
    const matches = await stepped(view.matches, step, find, isLive);
    signal.throwIfAborted();
    const place = currentOf(matches);
    if (place !== undefined) listener.show(place);
    update({ matches, visit: {}, isBusy: false, error: undefined });
  }

  function take(step: Step): void {
    if (text !== "") enqueue(() => move(step));
  }

  return {
    view: () => view,
    start() {
      if (queue === undefined) take("previous");
    },
    step: take,
    setLive: (next) => void (isLive = next),
    stop() {
      stopped.abort();
      clearTimeout(timer);
    },
  };
}

export function currentOf(matches: Matches | undefined): PositionedPlace | undefined {
  return matches?.found.places[matches.index];
}

/** A search starts at the last match, because a log opens at its end. */
async function lastMatch(find: Find): Promise<Matches> {
  const found = await find(undefined);
  return { found, index: found.places.length - 1 };
}

/** Counts again, and stays at the same match. */
async function recount(matches: Matches, find: Find): Promise<Matches> {
  const current = currentOf(matches);
  const found = await find(current?.position);
  const index = found.places.findIndex(
    ({ stream, from }) => stream === current?.stream && from === current.from,
  );
  return { found, index };
}

/** Moves to a neighbour, and from either end of the log to the other. */
async function stepped(
  matches: Matches | undefined,
  step: Step,
  find: Find,
  isLive: boolean,
): Promise<Matches> {
  if (matches === undefined || currentOf(matches) === undefined) return lastMatch(find);
  const listed = neighbour(matches, step);
  if (listed !== undefined) return listed;
  const { skipped, places, total } = matches.found;
  const mayHaveMore = step === "next" ? isLive || skipped + places.length < total : skipped > 0;
  const fresh = mayHaveMore ? await recount(matches, find) : matches;
  return neighbour(fresh, step) ?? otherEnd(fresh.found, step, find);
}

function neighbour({ found, index }: Matches, step: Step): Matches | undefined {
  const next = step === "next" ? index + 1 : index - 1;
  return found.places[next] && { found, index: next };
}

async function otherEnd(known: Found, step: Step, find: Find): Promise<Matches> {
  const isWhole = known.places.length === known.total;
  const found = isWhole ? known : await find(step === "next" ? logStart : undefined);
  return { found, index: step === "next" ? 0 : found.places.length - 1 };
}
