import { Type, type TSchema } from "typebox";

import { limits } from "../../core/limits.ts";
import type { Route } from "../rest/route.ts";
import { exampleId } from "./shared.ts";
import { State } from "./task.ts";

const maybe = <T extends TSchema>(schema: T, description: string) =>
  Type.Union([schema, Type.Null()], { description });

/** Mirrors `PoolTaskView` in core. */
export const PoolTask = Type.Object(
  {
    id: Type.String({ examples: [exampleId] }),
    type: maybe(Type.String({ examples: ["backup"] }), "Null if this node lacks the task."),
    name: maybe(Type.String({ examples: ["nightly"] }), "The task's name."),
    state: maybe(State, "Null if this node lacks the task."),
    node: maybe(Type.String({ examples: ["rabbit"] }), "The node that has claimed the task."),
    value: maybe(Type.String({ examples: ["acme"] }), "Its value of the variable in `per`."),
  },
  { title: "PoolTask" },
);

/** Mirrors `PoolView` in core. */
const Pool = Type.Object(
  {
    name: Type.String({ examples: ["db"] }),
    limit: maybe(Type.Integer({ examples: [2] }), "The limit in force."),
    declaredLimit: maybe(Type.Integer({ examples: [2] }), "The limit in `[concurrency]`."),
    overridden: Type.Boolean({ description: "Whether `limit` was set through this API." }),
    per: maybe(Type.String({ examples: ["CUSTOMER"] }), "The limit is for each of its values."),
    rate: maybe(Type.String({ examples: ["10/m"] }), "The starts allowed in any period."),
    types: Type.Array(Type.String(), {
      description: "The task types on this node that declare the pool.",
      examples: [["backup"]],
    }),
    tables: Type.Array(
      Type.Object({
        type: Type.String({ examples: ["backup"] }),
        limit: maybe(Type.Integer({ examples: [2] }), "Its `limit`."),
        rate: maybe(Type.String({ examples: ["10/m"] }), "Its `rate`."),
        per: maybe(Type.String({ examples: ["CUSTOMER"] }), "Its `per`."),
      }),
      { description: "The `[concurrency]` tables of those types." },
    ),
    holders: Type.Array(PoolTask, { description: "The tasks that have a permit." }),
    waiting: Type.Integer({ description: "The number of tasks that lack only a permit." }),
    waiters: Type.Array(PoolTask, {
      description: `The first ${limits.poolWaitersShown} of them, by priority and age.`,
    }),
    pausedTypes: Type.Optional(
      Type.Array(
        Type.Object({ type: Type.String({ examples: ["backup"] }), waiting: Type.Integer() }),
        {
          description:
            "The paused types that have tasks waiting in the pool. `waiting` does not count those.",
        },
      ),
    ),
    held: maybe(Type.String(), "Why the pool cannot grant or return permits now."),
  },
  { title: "Pool" },
);

const params = Type.Object({
  name: Type.String({ description: "A pool's name.", examples: ["db"] }),
});
const changeFaults = ["FEATURE_UNSUPPORTED", "TASK_UNDECIDED"] as const;

export const listPools = {
  method: "GET",
  path: "/pool/",
  scope: "read",
  summary: "List the pools, with the tasks that hold their permits and those that wait.",
  answers: { 200: Type.Array(Pool) },
} as const satisfies Route;

export const getPool = {
  method: "GET",
  path: "/pool/:name",
  scope: "read",
  summary: "Get a pool.",
  params,
  answers: { 200: Pool },
  errors: ["POOL_UNKNOWN"],
} as const satisfies Route;

export const setPoolLimit = {
  method: "PUT",
  path: "/pool/:name/limit",
  scope: "admin",
  summary: "Set a pool's limit, in place of the one in its task types. Running tasks continue.",
  params,
  body: Type.Object(
    { limit: Type.Integer({ minimum: 1, maximum: limits.poolLimitMax }) },
    { additionalProperties: false, title: "PoolLimit", examples: [{ limit: 4 }] },
  ),
  hasOwnParser: true,
  answers: { 200: Pool, 201: Pool },
  errors: changeFaults,
} as const satisfies Route;

export const resetPoolLimit = {
  method: "DELETE",
  path: "/pool/:name/limit",
  scope: "admin",
  summary: "Return a pool to the limit in its task types.",
  params,
  answers: { 200: Pool },
  errors: ["POOL_UNKNOWN", ...changeFaults],
} as const satisfies Route;

const typeChange = {
  method: "PUT",
  scope: "admin",
  params: Type.Object({
    name: Type.String({ description: "A task type's name.", examples: ["bash_task"] }),
  }),
  answers: {
    200: Type.Object(
      {
        name: Type.String({ examples: ["bash_task"] }),
        paused: Type.Boolean(),
        changed: Type.Boolean({ description: "False if the type was already in that state." }),
        unconfirmed: Type.Array(Type.String(), {
          description: "The nodes that did not confirm it. They act on it once they are reachable.",
          examples: [[]],
        }),
      },
      { title: "TypePause" },
    ),
  },
  errors: ["FIELD_INVALID", "TYPE_NOT_FOUND", ...changeFaults],
} as const;

export const pauseTaskType = {
  ...typeChange,
  path: "/task_type/:name/pause",
  summary: "Stop the tasks of a type from starting on any node. Running tasks continue.",
} as const satisfies Route;

export const resumeTaskType = {
  ...typeChange,
  path: "/task_type/:name/resume",
  summary: "Let the tasks of a paused type start again.",
} as const satisfies Route;
