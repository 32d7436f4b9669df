import { Type } from "typebox";

import { limits } from "../../core/limits.ts";
import { Node } from "./nodes.ts";
import type { Route } from "./route.ts";
import {
  CommaList,
  exampleId,
  IdAnswer,
  IdParams,
  revisionTag,
  Rfc3339,
  TimeText,
} from "./shared.ts";
import { Task } from "./task.ts";

const time = (which: string) =>
  Type.Optional({ ...TimeText, description: `${which} this time: RFC 3339, or unix seconds.` });

const TaskQuery = Type.Object(
  {
    states: Type.Optional({
      ...CommaList,
      description: "In any of these states.",
      examples: ["RUNNING,WAITING"],
    }),
    types: Type.Optional({
      ...CommaList,
      description: "Of any of these types.",
      examples: ["bash_task"],
    }),
    requiredTags: Type.Optional({ ...CommaList, description: "Naming all of these tags." }),
    maxTags: Type.Optional({ ...CommaList, description: "Naming no tags but these." }),
    createdAfter: time("Created at or after"),
    createdBefore: time("Created before"),
    finishedAfter: time("Ended at or after"),
    finishedBefore: time("Ended before"),
    node: Type.Optional(
      Type.String({ description: "Claimed by the node of this name.", examples: ["rabbit"] }),
    ),
    nodes: Type.Optional({
      ...CommaList,
      description: "Claimed by any of these nodes.",
      examples: ["rabbit,otter"],
    }),
    search: Type.Optional(
      Type.String({
        description: "Occurs in id, type, key, tags or environment values.",
        examples: ["make"],
      }),
    ),
    limit: Type.Optional(
      Type.Integer({
        minimum: 0,
        maximum: limits.listMax,
        description: "How many at most; default 500.",
        examples: [100],
      }),
    ),
    offset: Type.Optional(
      Type.Integer({
        minimum: 0,
        maximum: Number.MAX_SAFE_INTEGER,
        description: "How many to leave out before the first.",
      }),
    ),
    cursor: Type.Optional(
      Type.String({
        description: "Go on behind the page whose `Link` header gave this.",
        examples: [`1795514400000-${exampleId}`],
      }),
    ),
    reverseSort: Type.Optional(Type.Boolean({ description: "Newest first." })),
    count: Type.Optional(
      Type.Boolean({ description: "Answer how many there are, whatever limit and offset say." }),
    ),
  },
  { additionalProperties: false },
);

export const listTasks = {
  method: "GET",
  path: "/task/",
  scope: "read",
  summary: "Lists tasks, oldest first.",
  query: TaskQuery,
  answers: { 200: Type.Union([Type.Array(Task), Type.Integer()]) },
  answerHeaders: { Link: 'The next page, `rel="next"`; absent from the last one.' },
} as const satisfies Route;

export const findTask = {
  method: "GET",
  path: "/task/:id",
  scope: "read",
  isForTasks: true,
  summary: "Shows a task.",
  params: IdParams,
  answers: { 200: Task },
  answerHeaders: revisionTag,
} as const satisfies Route;

/** `Why` of core, which a test holds against it. */
export const WhyAnswer = Type.Object({
  task: Task,
  summary: Type.String({ description: "Why, in a phrase; empty where nothing is in the way." }),
  nodes: Type.Array(
    Type.Object({
      node: Type.String({ description: "Its name." }),
      state: Node.properties.state,
      lastSeenAt: Rfc3339,
      reason: Type.String({ description: "Why this node does not run it." }),
    }),
  ),
  tagsToRun: Type.Union([Type.Array(Type.String()), Type.Null()], {
    description: "Those of its tags with which it could run; null where they are not in the way.",
  }),
});

export const explainTask = {
  method: "GET",
  path: "/task/:id/why",
  scope: "read",
  summary: "Says of each node why it does not run a task.",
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
  summary: "Cancels a task if it has not ended, and removes it with its results.",
  params: IdParams,
  query: force("Also where it is held and can't be cancelled."),
  answers: { 200: IdAnswer },
  errors: ["TRANSITION_ILLEGAL", "TASK_UNDECIDED"],
} as const satisfies Route;

const changesTask = <Action extends string>(action: Action, summary: string) =>
  ({
    method: "PUT",
    path: `/task/:id/${action}`,
    scope: "submit",
    summary,
    params: IdParams,
    answers: { 200: Task },
    errors: ["TRANSITION_ILLEGAL", "TASK_UNDECIDED"],
  }) as const satisfies Route;

export const cancelTask = {
  method: "PUT",
  path: "/task/:id/cancel",
  scope: "submit",
  summary: "Ends a task; answers when its processes are gone, or 202 where its node is away.",
  params: IdParams,
  query: force("Give it up where its node is away, whatever that may still run."),
  answers: { 200: Task, 202: Task },
  errors: ["TRANSITION_ILLEGAL", "TASK_UNDECIDED"],
} as const satisfies Route;
export const pauseTask = changesTask("pause", "Keeps a waiting task from starting.");
export const resumeTask = changesTask("resume", "Lets a paused task start again.");

export const retryTask = {
  method: "PUT",
  path: "/task/:id/retry",
  scope: "submit",
  summary: "Makes a new task like an ended one.",
  params: IdParams,
  query: force("Also of one that is held: it may then run twice."),
  answers: { 201: Task },
  answerHeaders: { Location: "The path of the new task." },
  errors: [
    "TRANSITION_ILLEGAL",
    "TASK_UNDECIDED",
    "QUEUE_FULL",
    "NODE_AWAY",
    "FEATURE_UNSUPPORTED",
  ],
} as const satisfies Route;

const percent = Type.Number({
  minimum: 0,
  maximum: 100,
  description: "How far it is, in percent.",
  examples: [62],
});
const note = Type.Optional(
  Type.String({ description: "What the task is doing.", examples: ["linking"] }),
);
const attempt = Type.Optional(
  Type.Integer({
    minimum: 1,
    description: "Only where this attempt runs still; else 409.",
    examples: [1],
  }),
);

/** The body of `PUT /task/:id/progress`; the query says the same for shells. */
export const ProgressBody = Type.Object(
  { progress: percent, note, attempt },
  { additionalProperties: false },
);

export const tellProgress = {
  method: "PUT",
  path: "/task/:id/progress",
  scope: "submit",
  isForTasks: true,
  summary: "Tells how far a running task is, in its body or query.",
  params: IdParams,
  query: Type.Object(
    { progress: Type.Optional(percent), note, attempt },
    { additionalProperties: false },
  ),
  body: ProgressBody,
  answers: { 200: Task },
  errors: ["TRANSITION_ILLEGAL"],
} as const satisfies Route;

/** The body of `PUT /task/:id/checkpoint`. */
export const CheckpointBody = Type.Object(
  {
    checkpoint: Type.String({
      description: `Where to go on, in ${limits.checkpointBytesMax} bytes at most.`,
      examples: ["frame 1200"],
    }),
    attempt,
  },
  { additionalProperties: false },
);

export const saveCheckpoint = {
  method: "PUT",
  path: "/task/:id/checkpoint",
  scope: "submit",
  isForTasks: true,
  summary: "Stores a text that later attempts of a running task find in BLANKET_CHECKPOINT.",
  params: IdParams,
  body: CheckpointBody,
  answers: { 200: Task },
  errors: ["TRANSITION_ILLEGAL", "TASK_UNDECIDED", "NODE_AWAY"],
} as const satisfies Route;
