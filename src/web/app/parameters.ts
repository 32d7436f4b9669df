// A page's sort, filters and paging are in its query string, so that Back, a reload and a copied
// link show the same view. Changing them adds no entry to the history.

import { useLocation } from "preact-iso";

import { changedQuery, type QueryChanges } from "./query-string.ts";

/** Returns a function that changes some parameters, and keeps the others. */
export function useParameterChange(): (changes: QueryChanges) => void {
  const { route } = useLocation();
  // The router's URL is that of the last render, so it would undo an earlier call in one handler.
  return (changes) => route(location.pathname + changedQuery(location.search, changes), true);
}

/** A text. It is empty if the URL lacks it. */
export function useParameter(name: string) {
  const change = useParameterChange();
  const value = useLocation().query[name] ?? "";
  return [value, (next: string | undefined) => change({ [name]: next })] as const;
}

/** A whole number, such as how many rows are shown. The URL leaves out the `fallback`. */
export function useNumberParameter(name: string, fallback: number) {
  const [text, setText] = useParameter(name);
  const value = /^\d{1,9}$/.test(text) ? Number(text) : fallback;
  return [value, (next: number) => setText(next === fallback ? undefined : `${next}`)] as const;
}

/** Keeps the URL under the 8 KiB that proxies accept, if the keys are ids. */
const keysMax = 100;

/** A set of keys, such as the groups that are unfolded. Each key repeats the parameter. */
export function useSetParameter(name: string) {
  const change = useParameterChange();
  const keys = [...new Set(new URL(useLocation().url, location.origin).searchParams.getAll(name))];
  function toggle(key: string): void {
    const next = keys.includes(key) ? keys.filter((each) => each !== key) : [...keys, key];
    change({ [name]: next.slice(-keysMax) });
  }
  return [keys, toggle] as const;
}

/** Whether the set has this key, and a function that reverses that. */
export function useToggleParameter(name: string, key: string) {
  const [keys, toggle] = useSetParameter(name);
  return [keys.includes(key), () => toggle(key)] as const;
}
