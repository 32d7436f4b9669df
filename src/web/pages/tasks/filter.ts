import type { Body } from "../../../client/api/endpoint.ts";
import { statesNamed } from "../../../core/task/state-words.ts";
import type { TaskState } from "../../../core/task/state.ts";

/** Query parameters of `GET /task/`, which are also those of the page's URL. */
export type Filter = readonly (readonly [name: string, value: string])[];

const names = new Set(
  `ids states types node nodes search schedule parent label name step members groups retried
  requiredTags owner mine since until createdAfter createdBefore
  finishedAfter finishedBefore`.split(/\s+/),
);

export const presets = [
  { label: "All", states: "" },
  { label: "Running", states: "active" },
  { label: "Queued", states: "queued" },
  { label: "Held", states: "HELD,PAUSED" },
  { label: "Succeeded", states: "SUCCESS" },
  { label: "Failed", states: "failed" },
] as const;

/** Leaves out empty and unknown parameters. */
export function readFilter(url: string): Filter {
  const { searchParams } = new URL(url, "http://page");
  return [...searchParams].filter(([name, value]) => names.has(name) && value !== "");
}

export function valueOf(filter: Filter, name: string): string {
  return filter.find(([each]) => each === name)?.[1] ?? "";
}

export function isOn(filter: Filter, name: string): boolean {
  return ["true", "1"].includes(valueOf(filter, name));
}

/** A member can match these although its group does not, so they include members by default. */
const memberFilters = new Set(["search", "types", "node", "nodes"]);

export function withImpliedMembers(filter: Filter): Filter {
  const isImplied =
    valueOf(filter, "members") === "" && filter.some(([name]) => memberFilters.has(name));
  return isImplied ? changed(filter, { members: "true" }) : filter;
}

/** Without a filter, a job that runs every minute would bury everything else. */
export function withFoldedRuns(filter: Filter): Filter {
  return filter.length === 0 ? [["folded", "true"]] : filter;
}

/** Replaces parameters. An empty value removes one. */
export function changed(
  filter: Filter,
  changes: Readonly<Record<string, string | number>>,
): Filter {
  const added = Object.entries(changes).map(([name, value]) => [name, String(value)] as const);
  const kept = filter.filter(([name]) => !Object.hasOwn(changes, name));
  return [...kept, ...added.filter(([, value]) => value !== "")];
}

/** Starts with `?`, unless it is empty. */
export function queryOf(filter: Filter): string {
  const query = new URLSearchParams(filter.map(([name, value]) => [name, value])).toString();
  return query === "" ? "" : `?${query.replaceAll("%2C", ",")}`;
}

/** The states that a `states` parameter selects, sorted. Empty if it does not filter. */
export function statesOf(parameter: string): readonly TaskState[] {
  const states = parameter.split(",").flatMap((word) => statesNamed(word) ?? []);
  return [...new Set(states)].toSorted();
}

/** The preset with exactly the filter's states, however the URL spells them. */
export function presetOf(filter: Filter): (typeof presets)[number] | undefined {
  const parameter = valueOf(filter, "states");
  if (parameter === "") return presets[0];
  const wanted = statesOf(parameter).join();
  return presets.slice(1).find(({ states }) => statesOf(states).join() === wanted);
}

/** The values of these parameters are joined if they are repeated. */
const listNames = new Set(["states", "types", "nodes", "owner", "requiredTags"]);

/** The filter in the query of a list, or in the body of `POST /task/bulk`. */
export function fieldsOf(filter: Filter): Body<"POST /task/bulk">["filter"] {
  const fields: Record<string, unknown> = {};
  for (const [name, value] of filter) {
    const values = filter.flatMap((pair) => (pair[0] === name ? pair[1] : []));
    if (["members", "groups", "mine", "retried", "automatic", "folded"].includes(name))
      fields[name] = isOn(filter, name);
    else if (name === "label") fields[name] = values;
    else fields[name] ??= listNames.has(name) ? values.join() : value;
  }
  return "search" in fields ? { ...fields, words: true } : fields;
}
