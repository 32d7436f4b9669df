import { Type } from "typebox";

import { limits } from "../../core/limits.ts";
import { bulkActions, type BulkAction } from "../../core/task/bulk-action.ts";
import { hasFailed, taskStates } from "../../core/task/state.ts";
import type { Route } from "../rest/route.ts";
import { ErrorAnswer, exampleId, Rfc3339 } from "./shared.ts";
import { sharedFilters, TaskQuery } from "./tasks.ts";

const list = (description: string) =>
  Type.Optional(
    Type.Union([Type.Array(Type.String()), Type.String()], {
      description: `${description} An array or a comma-separated string.`,
    }),
  );
const time = Type.Optional(
  Type.Union([Type.String(), Type.Number()], { description: "RFC 3339 or unix seconds." }),
);

const totals = {
  totalBytes: Type.Integer({ description: "The disk space of all matching tasks, on all nodes." }),
  missingNodes: Type.Array(Type.String(), {
    description: "The nodes whose files are not counted, because they did not answer.",
    examples: [[]],
  }),
};

/** The body of `POST /task/bulk`. `filter` has the same fields as the query of `GET /task/`. */
const BulkBody = Type.Object(
  {
    action: Type.Enum([...bulkActions] as BulkAction[]),
    filter: Type.Object(
      {
        ids: list("Only the tasks with these full ids, including members of groups."),
        states: list(
          "Only tasks in these states. Default: the states that the action applies to; for `remove` with `until`, the final ones.",
        ),
        types: list("Only tasks of these types."),
        requiredTags: list("Only tasks that have all of these tags."),
        maxTags: list("Only tasks that have no tags other than these."),
        createdAfter: time,
        createdBefore: time,
        finishedAfter: time,
        finishedBefore: time,
        since: time,
        until: time,
        node: Type.Optional(
          Type.String({ description: "Only tasks claimed by the node with this name." }),
        ),
        nodes: list("Only tasks claimed by one of these nodes."),
        ...sharedFilters,
        limit: Type.Optional(
          Type.Integer({
            minimum: 0,
            maximum: limits.bulkTasksMax,
            description: `The maximum number of tasks to change. Default: ${limits.bulkTasksMax}.`,
          }),
        ),
        reverseSort: Type.Optional(Type.Boolean({ description: "Start with the newest tasks." })),
      },
      {
        additionalProperties: false,
        description: "`{}` matches every task that the action applies to.",
      },
    ),
    fresh: Type.Optional(
      Type.Boolean({
        description: "For `retry`: start over instead of resuming from checkpoints.",
      }),
    ),
    dryRun: Type.Optional(
      Type.Boolean({ description: "Count the matching tasks without changing them." }),
    ),
  },
  {
    additionalProperties: false,
    title: "BulkChange",
    examples: [{ action: "cancel", filter: { types: "bash_task" } }],
  },
);

export const changeTasks = {
  method: "POST",
  path: "/task/bulk",
  scope: "submit",
  isForRestricted: true,
  summary: "Cancel, remove, retry, pause or resume all tasks that match a filter.",
  body: BulkBody,
  onEmptyBody: "refuse",
  answers: {
    200: Type.Object({
      matched: Type.Integer({ description: "The number of matching tasks, ignoring `limit`." }),
      others: Type.Optional(
        Type.Integer({
          description: "How many of them belong to other owners. Absent if none do.",
        }),
      ),
      frees: Type.Optional(
        Type.Object(totals, { description: "For a dry run of `remove`: the space that it frees." }),
      ),
      done: Type.Integer({ description: "The number of tasks changed." }),
      skipped: Type.Optional(
        Type.Integer({
          description:
            "For `retry` without `filter.retried`: the number of tasks left out because they were already retried. Absent if there are none.",
        }),
      ),
      failures: Type.Array(Type.Interface([ErrorAnswer], { id: Type.String() }), {
        description: "The tasks that could not be changed, each with its error.",
        examples: [[]],
      }),
    }),
  },
  errors: ["TASK_UNKNOWN", "ID_AMBIGUOUS"],
} as const satisfies Route;

const {
  limit: _limit,
  offset: _offset,
  cursor: _cursor,
  reverseSort: _reverseSort,
  count: _count,
  ...filters
} = TaskQuery.properties;

export const listFailures = {
  method: "GET",
  path: "/failures",
  scope: "read",
  isForRestricted: true,
  summary: "Group the failed tasks that have not been retried by type, state and reason.",
  query: Type.Object(filters, { additionalProperties: false }),
  answers: {
    200: Type.Object(
      {
        total: Type.Integer({
          description: `The number of matching tasks. The groups hold the newest ${limits.bulkTasksMax}.`,
        }),
        groups: Type.Array(
          Type.Object({
            type: Type.String({ examples: ["render"] }),
            state: Type.Enum(taskStates.filter(hasFailed)),
            reason: Type.String({
              description: "The tasks' `reason`, or else their exit code or signal.",
              examples: ["exit code 3"],
            }),
            lastFailedAt: Rfc3339,
            ids: Type.Array(Type.String({ examples: [exampleId] }), {
              description: "Newest first. To retry them, pass them to `POST /task/bulk`.",
            }),
          }),
          { description: "Largest first." },
        ),
      },
      { title: "Failures" },
    ),
  },
  errors: ["TASK_UNKNOWN", "ID_AMBIGUOUS"],
} as const satisfies Route;

export const listSizes = {
  method: "GET",
  path: "/sizes",
  scope: "read",
  isForRestricted: true,
  summary: "Measure the disk space of the tasks that match a filter.",
  query: Type.Object(
    {
      ...filters,
      limit: Type.Optional(
        Type.Integer({ minimum: 0, description: "List only this many tasks. Default: all." }),
      ),
    },
    { additionalProperties: false },
  ),
  answers: {
    200: Type.Object(
      {
        ...totals,
        tasks: Type.Array(
          Type.Object({ id: Type.String({ examples: [exampleId] }), sizeBytes: Type.Integer() }),
          { description: "Largest first. A group includes its members." },
        ),
      },
      { title: "Sizes" },
    ),
  },
  errors: ["TASK_UNKNOWN", "ID_AMBIGUOUS"],
} as const satisfies Route;
