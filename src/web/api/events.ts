import { effect, signal } from "@preact/signals";

import { endpoint } from "../../client/api/endpoint.ts";
import { backoffMs } from "../../core/backoff.ts";
import type { EventView } from "../../core/events/event.ts";
import { api, open } from "./request.ts";
import { serverEvents } from "./server-events.ts";
import { updates } from "./updates.ts";

/** Whether the node responds. `lost` lasts until a stream opens or a poll succeeds. */
export const connection = signal<"connecting" | "live" | "lost">("connecting");

/** A window without the event stream gets `poll` in place of any events. */
type PageEvent = EventView | { readonly event: "poll" };

const listeners = new Set<(event: PageEvent) => void>();

/** After a `gap`, anything may have changed. Returns a function that unsubscribes. */
export function onEvent(listener: (event: PageEvent) => void): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/** Makes every query on the page load again, for changes that have no event. */
export function refreshAll(): void {
  emit({ event: "gap", at: new Date().toISOString() });
}

function emit(event: PageEvent): void {
  for (const listener of listeners) listener(event);
}

const reconnectMs = { first: 250, max: 3_000 };
const pollMs = 2_000;

/** Follows the node's events until the returned function is called. */
export function followEvents(): () => void {
  return effect(() => {
    const stop = new AbortController();
    if (updates.value === "stream") void follow(stop.signal);
    else if (updates.value === "poll") void poll(stop.signal);
    return () => stop.abort();
  });
}

async function poll(stop: AbortSignal): Promise<void> {
  while (!stop.aborted) {
    const answer = await api("GET /whoami", {}, undefined, { signal: stop }).catch(() => undefined);
    if (stop.aborted) return;
    const wasLost = connection.peek() === "lost";
    connection.value = answer === undefined ? "lost" : "live";
    if (answer !== undefined && wasLost) refreshAll();
    else if (answer !== undefined) emit({ event: "poll" });
    await new Promise((resolve) => setTimeout(resolve, pollMs));
  }
}

async function follow(stop: AbortSignal): Promise<void> {
  for (let waits = 0; !stop.aborted; waits += 1) {
    const response = await open(endpoint("GET /events", {}), { signal: stop }).catch(
      () => undefined,
    );
    if (response !== undefined) {
      waits = 0;
      connection.value = "live";
      // Pages show state, not history, so loading them again covers whatever was missed.
      refreshAll();
      await relay(response).catch(() => undefined);
    }
    if (stop.aborted) return;
    connection.value = "lost";
    await new Promise((resolve) => setTimeout(resolve, backoffMs(reconnectMs, waits)));
  }
}

async function relay(response: Response): Promise<void> {
  for await (const { data } of serverEvents(response)) emit(JSON.parse(data) as EventView);
}
