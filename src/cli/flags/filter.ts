import type { TaskQuery } from "../../client/task-query.ts";
import { limits } from "../../core/limits.ts";
import { filterFlags, type GivenFlags } from "./flag-table.ts";
import { readList, readNames, readStates, readWholeNumber, refuseFlags } from "./read-flag.ts";

export type Filter = Pick<TaskQuery, "states" | "types" | "requiredTags" | "maxTags"> & {
  readonly limit: number;
};

export const filterNames = Object.keys(filterFlags);

/** @throws COMMAND_INVALID */
export function readFilter(
  given: GivenFlags<typeof filterFlags>,
  limitDefault: number = limits.listDefault,
): Filter {
  const { states, types, requiredTags, maxTags, limit } = given;
  return {
    states: states === undefined ? undefined : readStates("--states", states),
    types: types === undefined ? undefined : readNames("--types", types),
    requiredTags:
      requiredTags === undefined ? undefined : readNames("--requiredTags", requiredTags),
    maxTags: maxTags === undefined ? undefined : readList(maxTags),
    limit:
      limit === undefined ? limitDefault : readWholeNumber("--limit", limit, 1, limits.listMax),
  };
}

/** Rejects filter flags without `all`, since they would be ignored. @throws COMMAND_INVALID */
export function readAllFilter(
  words: readonly string[],
  given: GivenFlags<typeof filterFlags>,
  limitDefault?: number,
): Filter {
  if (!words.includes("all")) refuseFlags(given, filterNames, "can be used only with `all`");
  return readFilter(given, limitDefault);
}
