import type { Static } from "typebox";

import { BlanketError } from "../../core/errors.ts";
import { isTaskId, type TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { adviseOnTime, parseTime } from "../../core/parse-time.ts";
import type { LabelFilter, TaskFilter, TaskPage } from "../../core/task/filter.ts";
import { adviseOnState, statesNamed } from "../../core/task/state-words.ts";
import type { TaskState } from "../../core/task/state.ts";
import type { listTasks } from "../routes/tasks.ts";
import { splitCommas } from "../schema/text-checks.ts";
import { parseTaskCursor } from "./task-cursor.ts";

export interface ParsedTaskQuery {
  readonly filter: TaskFilter;
  readonly page: TaskPage;
  /** Return only the number of matches. */
  readonly count: boolean;
}

const times = [
  "createdAfter",
  "createdBefore",
  "finishedAfter",
  "finishedBefore",
  "since",
  "until",
] as const;

/**
 * Parses a query that has passed schema validation. An empty list does not filter, except that an
 * empty `maxTags` matches only tasks without tags.
 *
 * @throws QUERY_INVALID
 */
export function parseTaskQuery(query: Static<typeof listTasks.query>): ParsedTaskQuery {
  const { types, requiredTags, maxTags } = query;
  const states = list(query.states)?.flatMap(parseStates);
  const typeList = list(types);
  const required = list(requiredTags);
  const nodes = parseNodes(query);
  return {
    filter: {
      ...(query.ids === undefined ? {} : { ids: parseIds(query.ids) }),
      ...(states === undefined ? {} : { states }),
      ...(typeList === undefined ? {} : { types: typeList }),
      ...(required === undefined ? {} : { requiredTags: required }),
      ...(maxTags === undefined ? {} : { maxTags: splitCommas(maxTags) }),
      ...parseTimes(query),
      ...(nodes === undefined ? {} : { nodes }),
      ...parseDetails(query),
      ...parseOwners(query),
      ...parseMembership(query),
      ...parseSearch(query),
    },
    page: {
      limit: query.limit ?? limits.listDefault,
      offset: query.offset ?? 0,
      newestFirst: query.reverseSort ?? false,
      ...(query.cursor === undefined ? {} : { after: parseTaskCursor(query.cursor) }),
    },
    count: query.count ?? false,
  };
}

/** @throws QUERY_INVALID */
export function parseUsageIds(text: string): readonly TaskId[] {
  const { length } = splitCommas(text);
  if (length > 0 && length <= limits.usageTasksMax) return parseIds(text);
  const message = `ids has ${length} ids; give from 1 to ${limits.usageTasksMax}.`;
  throw new BlanketError("QUERY_INVALID", message, { field: "ids" });
}

/** @throws QUERY_INVALID */
export function parseOwners({ owner, mine }: Static<typeof listTasks.query>): TaskFilter {
  const owners = list(owner);
  if (owner !== undefined && owners === undefined) throw emptyParameter("owner", "a name");
  return { ...(owners && { owners }), ...(mine && { mine }) };
}

function parseSearch({ search, words }: Static<typeof listTasks.query>): TaskFilter {
  return search ? { search, ...(words && { words }) } : {};
}

function parseIds(text: string): readonly TaskId[] {
  const ids = splitCommas(text);
  if (ids.length === 0) throw emptyParameter("ids", "full task ids");
  return ids.map((id) => {
    if (isTaskId(id)) return id;
    const message = `ids contains ${JSON.stringify(id.slice(0, 80))}, which is not a full task id.`;
    throw new BlanketError("QUERY_INVALID", message, { field: "ids" });
  });
}

function parseDetails({
  name,
  schedule,
  label,
  retried,
  automatic,
  groups,
  folded,
}: Static<typeof listTasks.query>): TaskFilter {
  if (name === "") throw emptyParameter("name", "a name");
  if (schedule === "") throw emptyParameter("schedule", "a schedule's name");
  const labels = label === undefined ? undefined : [label].flat().map(parseLabel);
  return {
    ...(name === undefined ? {} : { name }),
    ...(schedule === undefined ? {} : { schedule }),
    ...(labels === undefined ? {} : { labels }),
    ...(retried === undefined ? {} : { retried }),
    ...(automatic === undefined ? {} : { automatic }),
    ...(groups === undefined ? {} : { groups }),
    ...(folded && { folded }),
  };
}

function parseMembership({ parent, step, members }: Static<typeof listTasks.query>): TaskFilter {
  if (parent === "") throw emptyParameter("parent", "a group's id");
  if (step === "") throw emptyParameter("step", "a step's name");
  // Only members have a step.
  const isAll = members ?? (step !== undefined && parent === undefined);
  return {
    ...(parent === undefined ? {} : { parent }),
    ...(step === undefined ? {} : { step }),
    ...(isAll ? { members: true } : {}),
  };
}

function parseLabel(text: string): LabelFilter {
  const [key = "", ...rest] = text.split("=");
  if (key === "") throw emptyParameter("label", "KEY or KEY=VALUE");
  return rest.length === 0 ? { key } : { key, value: rest.join("=") };
}

function emptyParameter(field: string, wanted: string): BlanketError {
  const message = `${field} is empty; give ${wanted}, or omit it to match all tasks.`;
  return new BlanketError("QUERY_INVALID", message, { field });
}

function list(text: string | undefined): readonly string[] | undefined {
  const parts = text === undefined ? [] : splitCommas(text);
  return parts.length === 0 ? undefined : parts;
}

/** If both `node` and `nodes` are given, a task must match both. */
function parseNodes({
  node,
  nodes,
}: Static<typeof listTasks.query>): readonly string[] | undefined {
  const several = list(nodes);
  if (node === undefined || node === "") return several;
  return several?.filter((name) => name === node) ?? [node];
}

function parseStates(text: string): readonly TaskState[] {
  const states = statesNamed(text);
  if (states !== undefined) return states;
  const advice = adviseOnState(text).replace(/(?<!\?)$/, ".");
  throw new BlanketError(
    "QUERY_INVALID",
    `unknown state ${JSON.stringify(text.slice(0, 80))}; ${advice}`,
    { field: "states" },
  );
}

function parseTimes(
  query: Static<typeof listTasks.query>,
): Partial<Record<(typeof times)[number], number>> {
  const parsed: Partial<Record<(typeof times)[number], number>> = {};
  for (const name of times) {
    const text = query[name];
    if (text === undefined) continue;
    const time = parseBound(text);
    if (time === undefined) {
      const given = JSON.stringify(text.slice(0, 80));
      throw new BlanketError(
        "QUERY_INVALID",
        `${name} is ${given}, which is not a valid time; ${adviseOnTime(text)}.`,
        { field: name },
      );
    }
    parsed[name] = time;
  }
  return parsed;
}

function parseBound(text: string): number | undefined {
  // Scripts pass a single digit to mean "the beginning of time".
  if (/^\d$/.test(text)) return Number(text) * 1_000;
  // A plus sign in a query decodes to a space, so +02:00 arrives as " 02:00".
  return (
    parseTime(text) ?? parseTime(text.replace(/(?<=:\d\d(?:\.\d+)?) (?=\d\d(?::?\d\d)?$)/, "+"))
  );
}
