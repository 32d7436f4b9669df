import type { TaskQuery } from "../../client/task-query.ts";
import { typesMeant } from "../type-file/names.ts";
import { filterFlags, type GivenFlags, type ownerFlags } from "./flag-table.ts";
import { invalidFlag, readList, readNames, readStates, readWholeNumber } from "./read-flag.ts";
import { readPastTime, readTimeFlag } from "./read-time.ts";

export type Filter = Pick<
  TaskQuery,
  | "states"
  | "types"
  | "requiredTags"
  | "maxTags"
  | "name"
  | "owner"
  | "mine"
  | "schedule"
  | "label"
  | "search"
  | "nodes"
  | "since"
  | "until"
  | "limit"
>;

export const filterNames = Object.keys(filterFlags);

/** @throws COMMAND_INVALID */
export function readFilter(given: GivenFlags<typeof filterFlags>): Filter {
  const { states, types, requiredTags, maxTags, limit } = given;
  return {
    states: states === undefined ? undefined : readStates("--states", states),
    types: types === undefined ? undefined : readNames("--types", types).flatMap(typesMeant),
    requiredTags:
      requiredTags === undefined ? undefined : readNames("--requiredTags", requiredTags),
    maxTags: maxTags === undefined ? undefined : readList(maxTags),
    ...readDetails(given),
    ...readOwners(given),
    ...readTimes(given),
    limit:
      limit === undefined
        ? undefined
        : readWholeNumber("--limit", limit, 1, Number.MAX_SAFE_INTEGER),
  };
}

/** @throws COMMAND_INVALID */
export function readOwners({
  owner,
  mine,
}: GivenFlags<typeof ownerFlags>): Pick<Filter, "owner" | "mine"> {
  return { owner: owner && readNames("--owner", owner).join(), mine: mine || undefined };
}

function readDetails(given: GivenFlags<typeof filterFlags>): Filter {
  const { name, schedule, label, search, node } = given;
  // An empty value usually comes from an unset variable, and must not match every task.
  const advice = "pass a value, or omit the flag to match everything";
  if (name === "") throw invalidFlag("--name", name, advice);
  if (schedule === "") throw invalidFlag("--schedule", schedule, advice);
  if (search === "") throw invalidFlag("--search", search, advice);
  const keyless = label?.find((one) => one === "" || one.startsWith("="));
  if (keyless !== undefined) throw invalidFlag("--label", keyless, "use KEY or KEY=VALUE");
  return { name, schedule, label, search, nodes: node && readNames("--node", node) };
}

/** Like the times of a filter, but a date or a time without a zone is in UTC. */
export function readUtcTimes(given: GivenFlags<typeof filterFlags>): Filter {
  const context = { now: Date.now(), direction: "past", offsetAt: () => 0 } as const;
  return readTimes(given, (flag, text) => readTimeFlag(flag, text, context));
}

function readTimes({ since, until }: GivenFlags<typeof filterFlags>, read = readPastTime): Filter {
  const from = since === undefined ? undefined : read("--since", since);
  const to = until === undefined ? undefined : read("--until", until);
  if (from !== undefined && to !== undefined && to <= from) {
    throw invalidFlag("--until", until ?? "", "use a time after --since, or no task can match");
  }
  return { since: timeText(from), until: timeText(to) };
}

function timeText(unixMs: number | undefined): string | undefined {
  // No task is older than 1970, and the node rejects such times.
  return unixMs === undefined ? undefined : new Date(Math.max(unixMs, 0)).toISOString();
}
