import { Type } from "typebox";

import { limits } from "../../core/limits.ts";
import type { Route } from "../rest/route.ts";
import { KeptForOthers, KeptRoom } from "./kept-room.ts";
import { Node } from "./node-schema.ts";
import { PoolTask } from "./pools.ts";
import {
  CommaList,
  exampleId,
  IdAnswer,
  IdParams,
  ItemIndex,
  IfMatchHeader,
  revisionTag,
  Rfc3339,
  TimeText,
  ownerFilters,
  waitQuery,
} from "./shared.ts";
import { Task } from "./task.ts";

const time = (which: string) =>
  Type.Optional({ ...TimeText, description: `${which} this time (RFC 3339 or unix seconds).` });

/** Filters that the query of `GET /task/` and the body of a bulk action declare alike. */
export const sharedFilters = {
  name: Type.Optional(
    Type.String({ description: "Only tasks with exactly this name.", examples: ["nightly-build"] }),
  ),
  schedule: Type.Optional(
    Type.String({ description: "Only the runs of this schedule.", examples: ["backup"] }),
  ),
  parent: Type.Optional(
    Type.String({
      description: "Only the members of this group: its id, or a unique id prefix, name or key.",
      examples: [exampleId.slice(0, 8)],
    }),
  ),
  step: Type.Optional(
    Type.String({
      description:
        "Only the members for this step of a workflow, in any run unless `parent` is set.",
      examples: ["resize"],
    }),
  ),
  members: Type.Optional(
    Type.Boolean({
      description: "Include the members of all groups. By default, only `parent` finds members.",
    }),
  ),
  label: Type.Optional(
    Type.Union([Type.String(), Type.Array(Type.String())], {
      description:
        "Only tasks with this label: `KEY=VALUE`, or `KEY` for any value. If there are several, all must match.",
      examples: ["team=data"],
    }),
  ),
  search: Type.Optional(
    Type.String({
      description:
        "Only tasks with this string in their id, name, labels, type, key, tags or environment values.",
      examples: ["make"],
    }),
  ),
  words: Type.Optional(
    Type.Boolean({
      description: "Looks for each word of `search` separately. All must occur, in any field.",
    }),
  ),
  ...ownerFilters,
  retried: Type.Optional(
    Type.Boolean({ description: "Only tasks that have (true) or lack (false) a `retriedBy`." }),
  ),
  automatic: Type.Optional(
    Type.Boolean({
      description:
        "Only tasks that Blanket made by itself (true), or only the others (false). It makes cleanups, the runs for a schedule's ticks, and the tasks of channels and allocations.",
    }),
  ),
  groups: Type.Optional(
    Type.Boolean({
      description: "Only arrays and workflow runs (true), or only the other tasks (false).",
    }),
  ),
  folded: Type.Optional(
    Type.Boolean({
      description: "Of each schedule's successful runs, only the newest. It has `foldedRuns`.",
    }),
  ),
};

export const TaskQuery = Type.Object(
  {
    ids: Type.Optional({
      ...CommaList,
      description: "Only the tasks with these full ids, including members of groups.",
      examples: [exampleId],
    }),
    states: Type.Optional({
      ...CommaList,
      description: "Only tasks in these states. Also accepts failed, queued, active and ended.",
      examples: ["RUNNING,WAITING"],
    }),
    types: Type.Optional({
      ...CommaList,
      description: "Only tasks of these types.",
      examples: ["bash_task"],
    }),
    requiredTags: Type.Optional({
      ...CommaList,
      description: "Only tasks that have all of these tags.",
    }),
    maxTags: Type.Optional({
      ...CommaList,
      description: "Only tasks that have no tags other than these.",
    }),
    createdAfter: time("Only tasks created at or after"),
    createdBefore: time("Only tasks created before"),
    finishedAfter: time("Only tasks that ended at or after"),
    finishedBefore: time("Only tasks that ended before"),
    since: time("Only tasks that ended (or, if they have not ended, were created) at or after"),
    until: time("Only tasks that ended (or, if they have not ended, were created) before"),
    node: Type.Optional(
      Type.String({
        description: "Only tasks claimed by the node with this name.",
        examples: ["rabbit"],
      }),
    ),
    nodes: Type.Optional({
      ...CommaList,
      description: "Only tasks claimed by one of these nodes.",
      examples: ["rabbit,otter"],
    }),
    ...sharedFilters,
    limit: Type.Optional(
      Type.Integer({
        minimum: 0,
        maximum: limits.listMax,
        description: "The maximum number of tasks to return. Default: 500.",
        examples: [100],
      }),
    ),
    offset: Type.Optional(
      Type.Integer({
        minimum: 0,
        maximum: Number.MAX_SAFE_INTEGER,
        description: "The number of tasks to skip.",
      }),
    ),
    cursor: Type.Optional(
      Type.String({
        description: "The cursor from the previous page's `Link` header.",
        examples: [`1795514400000-${exampleId}`],
      }),
    ),
    reverseSort: Type.Optional(Type.Boolean({ description: "Return the newest tasks first." })),
    count: Type.Optional(
      Type.Boolean({
        description: "Return only the number of matching tasks, ignoring `limit` and `offset`.",
      }),
    ),
  },
  { additionalProperties: false },
);

export const listTasks = {
  method: "GET",
  path: "/task/",
  scope: "read",
  isForRestricted: true,
  summary: "List tasks, oldest first.",
  query: TaskQuery,
  headers: Type.Object({
    Prefer: Type.Optional(
      Type.String({
        description:
          "With `return=minimal`, a task that has started, and is neither a group nor a pack, may have only `id`, `state`, `parent`, `step`, `index`, `item`, `node`, `attempt`, `retryOf`, `outputs`, `result`, `createdAt`, `startedAt` and `group`.",
        examples: ["return=minimal"],
      }),
    ),
  }),
  answers: { 200: Type.Union([Type.Array(Task), Type.Integer()]) },
  answerHeaders: { Link: 'The path of the next page (`rel="next"`). Absent on the last page.' },
  errors: ["TASK_UNKNOWN", "ID_AMBIGUOUS"],
} as const satisfies Route;

export const findTask = {
  method: "GET",
  path: "/task/:id",
  isForOthers: true,
  scope: "read",
  isForRestricted: true,
  isForTasks: true,
  summary: "Get a task.",
  params: IdParams,
  query: waitQuery("Wait up to this long for the task to end, then return it in any state.", {
    item: ItemIndex,
  }),
  answers: { 200: Task },
  errors: ["STREAMS_TOO_MANY", "NODE_AWAY", "FILES_GONE"],
  answerHeaders: revisionTag,
} as const satisfies Route;

/** Mirrors `Why` in core; a test checks that the two match. */
export const WhyAnswer = Type.Object({
  task: Task,
  summary: Type.String({ description: "A short explanation; empty if nothing blocks the task." }),
  nodes: Type.Array(
    Type.Object({
      node: Type.String({ description: "The node's name." }),
      state: Node.properties.state,
      sleeps: Type.Optional(
        Type.Literal(true, { description: "Present if it has the setting `sleeps`." }),
      ),
      lastSeenAt: Rfc3339,
      reason: Type.String({ description: "Why this node is not running the task." }),
    }),
  ),
  holders: Type.Optional(
    Type.Array(PoolTask, { description: "The tasks that hold the permits that it waits for." }),
  ),
  queue: Type.Optional(
    Type.Object(
      {
        place: Type.Integer({ description: "1 if the task is next." }),
        ahead: Type.Array(Type.Object({ owner: Type.String(), tasks: Type.Integer() })),
      },
      { description: "Its estimated place among the tasks that wait for the same nodes." },
    ),
  ),
  keptRoom: Type.Optional(KeptRoom),
  keptForOthers: Type.Optional(KeptForOthers),
  transfer: Type.Optional(
    Type.Object(
      { receivedBytes: Type.Integer(), totalBytes: Type.Integer() },
      { description: "Present while the task's node fetches its large files." },
    ),
  ),
  tagsToRun: Type.Union([Type.Array(Type.String()), Type.Null()], {
    description:
      "A subset of the task's tags with which it could run, with their case corrected; null if tags are not the problem.",
  }),
});

export const explainTask = {
  method: "GET",
  path: "/task/:id/why",
  isForOthers: true,
  scope: "read",
  isForRestricted: true,
  summary: "Explain why a task is not running.",
  params: IdParams,
  answers: { 200: WhyAnswer },
} as const satisfies Route;

const force = (description: string) =>
  Type.Object(
    { force: Type.Optional(Type.Boolean({ description })) },
    { additionalProperties: false },
  );

export const removeTask = {
  method: "DELETE",
  path: "/task/:id",
  scope: "submit",
  isForRestricted: true,
  summary: "Remove a task and its results, cancelling it first if necessary.",
  params: IdParams,
  query: force("Remove the task even if it is HELD and cannot be cancelled."),
  headers: IfMatchHeader,
  answers: { 200: IdAnswer },
  errors: ["TRANSITION_ILLEGAL", "TASK_UNDECIDED"],
} as const satisfies Route;

const changesTask = <Action extends string>(action: Action, summary: string) =>
  ({
    method: "PUT",
    path: `/task/:id/${action}`,
    scope: "submit",
    isForRestricted: true,
    summary,
    params: IdParams,
    headers: IfMatchHeader,
    answers: { 200: Task },
    answerHeaders: revisionTag,
    errors: ["TRANSITION_ILLEGAL", "TASK_UNDECIDED"],
  }) as const satisfies Route;

export const cancelTask = {
  method: "PUT",
  path: "/task/:id/cancel",
  scope: "submit",
  isForRestricted: true,
  summary:
    "Cancel a task and wait for its processes to exit. Returns 202 if its node is unreachable.",
  params: IdParams,
  query: Type.Object(
    {
      ...force(
        "Abandon the task if its node is unreachable. The command may still be running there.",
      ).properties,
      teardown: Type.Optional(
        Type.Boolean({
          description:
            "Still run the `always` steps of a workflow run, and return 202 without waiting for them. Not with `force`.",
        }),
      ),
    },
    { additionalProperties: false },
  ),
  headers: IfMatchHeader,
  answers: { 200: Task, 202: Task },
  answerHeaders: revisionTag,
  errors: ["TRANSITION_ILLEGAL", "TASK_UNDECIDED", "FEATURE_UNSUPPORTED"],
} as const satisfies Route;
export const pauseTask = changesTask("pause", "Pause a waiting task so that it does not start.");
export const resumeTask = changesTask("resume", "Resume a paused task.");

const answersStep = <Answer extends string>(answer: Answer, summary: string) =>
  ({
    method: "PUT",
    path: `/task/:id/${answer}`,
    scope: "submit",
    summary,
    params: IdParams,
    query: Type.Object(
      {
        step: Type.Optional(
          Type.String({
            description:
              "The step, or its path in a nested run, such as `site/2/deploy`. Optional if only one step waits.",
            examples: ["deploy"],
          }),
        ),
      },
      { additionalProperties: false },
    ),
    answers: { 200: Task },
    errors: ["TRANSITION_ILLEGAL", "TASK_UNDECIDED", "NODE_AWAY"],
  }) as const satisfies Route;

export const approveStep = answersStep("approve", "Let a step that waits for approval start.");
export const rejectStep = answersStep("reject", "Cancel a step that waits for approval.");
