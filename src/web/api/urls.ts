/** The path of the UI, such as `/ui/` or `/blanket/ui/`. */
export const uiRoot = new URL(document.baseURI).pathname;

type Query = Readonly<Record<string, string | number | boolean | undefined>>;

/** Adds the parameters that are set and not empty. */
export function withQuery(path: string, query: Query): string {
  const pairs = Object.entries(query).flatMap(([name, value]) =>
    value === undefined || value === "" ? [] : [[name, String(value)]],
  );
  return pairs.length === 0 ? path : `${path}?${new URLSearchParams(pairs).toString()}`;
}

/** A link to a page of the UI: `link("tasks", id)`. */
export function link(...parts: readonly string[]): string {
  return uiRoot + parts.map(encodeURIComponent).join("/");
}

/** The full URL of a REST path, such as `/task/`. */
export function apiUrl(path: string): string {
  return new URL(`..${path}`, document.baseURI).href;
}
