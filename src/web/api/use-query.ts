import { useLayoutEffect, useRef, useState } from "preact/hooks";

import { type Answer, endpoint, type Params, type RouteKey } from "../../client/api/endpoint.ts";
import type { EventView } from "../../core/events/event.ts";
import { onEvent } from "./events.ts";
import { open } from "./request.ts";

/** After a failed refresh, `data` is the last good result and `error` is set too. */
export interface Query<T> {
  readonly data: T | undefined;
  readonly error: Error | undefined;
  refresh(): void;
}

export interface QueryOptions {
  /** Selects the events after which the result may have changed. A `gap` always counts. */
  readonly on?: (event: EventView) => boolean;
  /** For changes that have no event, such as a task becoming HELD. Default: 5 s. */
  readonly everyMs?: number;
  /** Shows the previous result while a new key loads, as a search does. */
  readonly keepsPrevious?: boolean;
}

/** The pause between two loads is twice the time that the last one took, within these limits. */
const pauseMs = { min: 150, max: 5_000 };

/** A REST resource that stays current. It loads nothing while `params` is undefined. */
export function useQuery<K extends RouteKey & `GET ${string}`>(
  key: K,
  params: Params<K> | undefined,
  options?: QueryOptions,
): Query<Answer<K>> {
  const target = endpoint(key, params);
  const load = async (signal: AbortSignal) => (await open(target, { signal })).json();
  return useLoader(params && target.path, load, options);
}

/**
 * Like `useQuery`, for a result that takes several requests; `key` identifies it. Only one load is
 * in flight, so any rate of events costs the same.
 */
export function useLoader<T>(
  key: string | undefined,
  load: (signal: AbortSignal) => Promise<T>,
  options: QueryOptions = {},
): Query<T> {
  const [result, setResult] = useState<{ key?: string; data?: T | undefined; error?: Error }>({});
  const latest = useRef({ load, options });
  latest.current = { load, options };
  const loop = useRef<Loop | undefined>(undefined);
  // A plain effect would send the request only after the next frame is painted.
  useLayoutEffect(() => {
    if (key === undefined) return undefined;
    const started = startLoop(latest.current.options.everyMs ?? 5_000, async (signal) => {
      try {
        const data = await latest.current.load(signal);
        if (!signal.aborted) setResult({ key, data });
      } catch (error) {
        if (signal.aborted) return;
        setResult((last) => ({
          key,
          data: last.key === key ? last.data : undefined,
          error: error as Error,
        }));
      }
    });
    loop.current = started;
    const unsubscribe = onEvent((event) => {
      const { on } = latest.current.options;
      if (event.event === "gap" || (on && (event.event === "poll" || on(event)))) started.wake();
    });
    return () => {
      unsubscribe();
      started.stop();
    };
  }, [key]);
  const isCurrent = result.key === key;
  return {
    data: isCurrent || options.keepsPrevious ? result.data : undefined,
    error: isCurrent ? result.error : undefined,
    refresh: () => loop.current?.wake(),
  };
}

interface Loop {
  wake(): void;
  stop(): void;
}

function startLoop(everyMs: number, run: (signal: AbortSignal) => Promise<void>): Loop {
  const stopped = new AbortController();
  let timer: ReturnType<typeof setTimeout> | undefined;
  let isBusy = false;
  let isStale = false;

  async function turn(): Promise<void> {
    clearTimeout(timer);
    [isBusy, isStale] = [true, false];
    const startedAt = performance.now();
    await run(stopped.signal);
    if (stopped.signal.aborted) return;
    const tookMs = performance.now() - startedAt;
    timer = setTimeout(rest, Math.min(Math.max(pauseMs.min, 2 * tookMs), pauseMs.max));
  }

  function rest(): void {
    isBusy = false;
    if (isStale) void turn();
    else if (everyMs !== Infinity)
      timer = setTimeout(() => (document.hidden ? rest() : void turn()), everyMs);
  }

  void turn();
  return {
    wake() {
      if (isBusy) isStale = true;
      else if (!stopped.signal.aborted) void turn();
    },
    stop() {
      stopped.abort();
      clearTimeout(timer);
    },
  };
}

/** For `on`: any task was created, changed, ended or removed. */
export function onTasks({ event }: EventView): boolean {
  return event.startsWith("task:");
}

/** For `on`: this task, or one of its members, changed. */
export function onTask(id: string): (event: EventView) => boolean {
  return (event) =>
    ("id" in event && event.id === id) || ("parent" in event && event.parent === id);
}

/** For `on`: a node or worker came or went. */
export function onNodes({ event }: EventView): boolean {
  return event.startsWith("node:") || event.startsWith("worker:");
}
