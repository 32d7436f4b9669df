import { Type } from "typebox";

import { sortKeyPattern } from "../../core/group/results.ts";
import { limits } from "../../core/limits.ts";
import type { Route } from "../rest/route.ts";
import { IdParams } from "./shared.ts";
import { Task } from "./task.ts";
import { TaskQuery } from "./tasks.ts";

const {
  ids: _ids,
  parent: _parent,
  members: _members,
  retried: _retried,
  folded: _folded,
  limit: _limit,
  offset: _offset,
  cursor: _cursor,
  reverseSort: _reverseSort,
  count: _count,
  ...filters
} = TaskQuery.properties;

export const rankMembers = {
  method: "GET",
  path: "/task/:id/ranking",
  scope: "read",
  isForRestricted: true,
  summary: "Sort the launched members of a group, and get the first of them.",
  params: IdParams,
  query: Type.Object(
    {
      sort: Type.Optional(
        Type.String({
          pattern: sortKeyPattern,
          description:
            "`result.NAME`, `variable.NAME`, `item`, `state` or `index`. Default: the order of steps and items.",
          examples: ["result.loss"],
        }),
      ),
      descending: Type.Optional(
        Type.Boolean({ description: "Largest first. Numbers still come before text and NaN." }),
      ),
      limit: Type.Optional(
        Type.Integer({
          minimum: 1,
          maximum: limits.arrayItemsMax,
          description: `The number of members to return. Default: ${limits.listDefault}.`,
        }),
      ),
      ...filters,
    },
    { additionalProperties: false },
  ),
  answers: {
    200: Type.Object(
      {
        total: Type.Integer({ description: "The number of members that match the filters." }),
        resultNames: Type.Array(Type.String(), {
          description: "The names of the results of all that match, sorted.",
          examples: [["loss"]],
        }),
        members: Type.Array(Task, { description: "The items of a pack take its place." }),
      },
      { title: "Ranking" },
    ),
  },
  errors: ["NODE_AWAY", "FILES_GONE"],
} as const satisfies Route;
