import { Type } from "typebox";

import { limits } from "../../core/limits.ts";
import { bulkActions, type BulkAction } from "../../core/task/bulk-action.ts";
import type { Route } from "./route.ts";
import { ErrorAnswer } from "./shared.ts";
import { sharedFilters } from "./tasks.ts";

const list = (description: string) =>
  Type.Optional(
    Type.Union([Type.Array(Type.String()), Type.String()], {
      description: `${description} An array or a comma-separated string.`,
    }),
  );
const time = Type.Optional(
  Type.Union([Type.String(), Type.Number()], { description: "RFC 3339 or unix seconds." }),
);

/** The body of `POST /task/bulk`. `filter` has the same fields as the query of `GET /task/`. */
export const BulkBody = Type.Object(
  {
    action: Type.Enum([...bulkActions] as BulkAction[]),
    filter: Type.Object(
      {
        states: list("Only tasks in these states. Default: the states that the action applies to."),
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
  answers: {
    200: Type.Object({
      matched: Type.Integer({ description: "The number of matching tasks, ignoring `limit`." }),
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
