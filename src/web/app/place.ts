// Keeps the user's place with each entry of the history. The browser cannot, because the window
// never scrolls, and because a page's rows load after it is shown.

import { signal } from "@preact/signals";
import { useLayoutEffect, useRef } from "preact/hooks";

import { type Positions, readPositions, restorePositions } from "./scroll-position.ts";

interface Place {
  readonly positions: Positions;
  /** The notes of `usePlaceNote`, by name. */
  readonly notes: Readonly<Record<string, unknown>>;
}

interface Visit {
  /** Identifies the entry of the history, whose state has it. */
  readonly key: string;
  /** Set after Back, Forward or a reload. */
  readonly place: Place | undefined;
}

/** Changes with each navigation, even to the same URL, but not when a URL is replaced. */
export const visit = signal<Visit>({ key: "", place: undefined });

const storageKey = "blanket places";
/** Browsers keep no more entries than this for a tab. */
const placesMax = 100;

const noteWriters = new Map<string, () => unknown>();
let restoring: AbortController | undefined;

/** Call it before the router starts, so that it sees each page before the next one replaces it. */
export function keepPlaces(): void {
  const push = history.pushState.bind(history);
  const replace = history.replaceState.bind(history);

  function arrive(): void {
    const known = (history.state as { readonly key?: string } | null)?.key;
    const key = known ?? newKey();
    if (known === undefined) replace({ key }, "");
    const place = storedPlaces().get(key);
    visit.value = { key, place };
    if (place) restoring = restorePositions(place.positions);
    else document.querySelector("main")?.scrollTo(0, 0);
  }

  // The router announces no navigation before it happens, and erases the state of an entry.
  history.pushState = (_state, unused, url) => {
    leave();
    push({ key: newKey() }, unused, url);
    arrive();
  };
  history.replaceState = (_state, unused, url) => replace(history.state, unused, url);
  addEventListener("popstate", () => {
    leave();
    arrive();
  });
  addEventListener("pagehide", leave);
  arrive();
}

/** `crypto.randomUUID` is missing on a page without TLS. */
function newKey(): string {
  return Math.random().toString(36).slice(2);
}

function leave(): void {
  // The page has not reached its stored place yet, so that is still the right one.
  if (restoring?.signal.aborted === false) return restoring.abort();
  const notes = Object.fromEntries([...noteWriters].map(([name, write]) => [name, write()]));
  const { key } = visit.peek();
  const places = storedPlaces();
  places.delete(key);
  places.set(key, { positions: readPositions(), notes });
  try {
    sessionStorage.setItem(storageKey, JSON.stringify([...places].slice(-placesMax)));
  } catch (error) {
    // A large draft can fill the storage, which must not stop the navigation.
    if (!(error instanceof DOMException && error.name === "QuotaExceededError")) throw error;
  }
}

/** The most recently left comes last. */
function storedPlaces(): Map<string, Place> {
  return new Map(JSON.parse(sessionStorage.getItem(storageKey) ?? "[]") as [string, Place][]);
}

/**
 * For a part of the place that is no choice of the user, and so does not belong in the URL. `write`
 * is called when the user leaves, and the hook returns its result when they come back.
 */
export function usePlaceNote<T>(name: string, write: () => T | undefined): T | undefined {
  const latest = useRef(write);
  latest.current = write;
  useLayoutEffect(() => {
    const writer = () => latest.current();
    noteWriters.set(name, writer);
    return () => {
      if (noteWriters.get(name) === writer) noteWriters.delete(name);
    };
  }, [name]);
  return visit.value.place?.notes[name] as T | undefined;
}
