// The CLI and the web UI load this file, so it may import only types from the contract.

import type { RouteTable } from "../../contract/rest/route-table.ts";
import type { AnswerOf, PartOf, Route, Sent } from "../../contract/rest/route.ts";

/** With this parameter the response has another type, so it counts as a route of its own. */
type CountKey = "GET /task/?count=true";

type Routes = RouteTable & Record<CountKey, RouteTable["GET /task/"]>;

/** A route's method and path, such as `PUT /pool/:name/limit`. */
export type RouteKey = keyof Routes;

/** The parameters of a route's path and query. `*` must be percent-encoded already. */
export type Params<K extends RouteKey> = Routes[K] extends { params: object } | { query: object }
  ? PartOf<Routes[K], "params"> & Query<Omit<PartOf<Routes[K], "query">, Unsent<K>>>
  : Readonly<Record<string, never>>;

type Unsent<K> = K extends "GET /task/" | CountKey ? "count" : never;

/** A URL holds only text, so a number or a list can stand for a string. */
type Query<T> = {
  readonly [Name in keyof T]:
    | Sent<T>[Name]
    | (string extends T[Name] ? number | readonly string[] : never);
};

/** A route's JSON body. */
export type Body<K extends RouteKey> = Sent<PartOf<Routes[K], "body">>;

/** A route's JSON response. */
export type Answer<K extends RouteKey> = K extends CountKey
  ? number
  : Exclude<AnswerOf<Routes[K]>, string | number>;

/** The arguments after the key. `Form` is what can replace the body if the route takes files. */
export type Call<K extends RouteKey, Options, Form = never> = Routes[K] extends { body: object }
  ? [
      params: Params<K>,
      body: Body<K> | (Routes[K] extends { takesFiles: true } ? Form : never),
      options?: Options,
    ]
  : Record<string, never> extends Params<K>
    ? [params?: Params<K>, body?: undefined, options?: Options]
    : [params: Params<K>, body?: undefined, options?: Options];

export interface Endpoint {
  readonly method: Route["method"];
  /** Absolute path, including the query string. */
  readonly path: string;
}

type Value = string | number | boolean | readonly string[];

/** Fills in a route's path, and puts the other parameters into the query. */
export function endpoint<K extends RouteKey>(key: K, params: Params<K> | undefined): Endpoint {
  const [method, pattern] = key.split(" ") as [Route["method"], string];
  const left = new Map<string, Value | undefined>(Object.entries(params ?? {}));
  const path = pattern.replaceAll(/:(\w+)|\*/g, (_match, name = "*") => {
    const value = String(left.get(name));
    left.delete(name);
    if (name === "*") return value;
    const isReserved = pattern.startsWith("/task/:id") && reservedNames.includes(value);
    return encodeURIComponent(isReserved ? `name:${value}` : value);
  });
  const query = [...left].flatMap(([name, value]) => pairsOf(name, value)).join("&");
  return { method, path: query === "" ? path : `${path}${path.includes("?") ? "&" : "?"}${query}` };
}

/** The header that ties a change to a revision. Null means that the resource must not exist. */
export function precondition(revision: number | null | undefined): Record<string, string> {
  if (revision === undefined) return {};
  return revision === null ? { "if-none-match": "*" } : { "if-match": `"${revision}"` };
}

/** Names of tasks that would be read as another route. */
const reservedNames = ["archived", "bulk", "export", "import"];

/** Commas stay as they are, which keeps long lists of ids within the URL limits of proxies. */
function pairsOf(name: string, value: Value | undefined): readonly string[] {
  if (value === undefined) return [];
  // A label or a pattern may contain commas, so each is a parameter of its own.
  const values = name === "label" || name === "exclude" ? [value].flat() : [String(value)];
  return values.map((one) => `${name}=${encodeURIComponent(one).replaceAll("%2C", ",")}`);
}
