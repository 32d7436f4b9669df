import { Type } from "typebox";

import { limits } from "../../core/limits.ts";
import { workerStates } from "../../core/worker.ts";
import type { Route } from "../rest/route.ts";
import { Rfc3339, plainBody, UnixSeconds } from "./shared.ts";

/** Mirrors `WorkerView` in core; a test checks that the two match. */
export const Worker = Type.Object(
  {
    id: Type.String({ examples: ["rabbit-1"] }),
    node: Type.String({ description: "The name of its node.", examples: ["rabbit"] }),
    tags: Type.Array(Type.String({ examples: ["linux"] })),
    state: Type.Enum(workerStates),
    isPausing: Type.Optional(
      Type.Literal(true, { description: "It is running, and will be paused when its task ends." }),
    ),
    task: Type.Union([Type.String(), Type.Null()], {
      description: "The id of the task that it is running.",
    }),
    pid: Type.Integer({ description: "The process id of its node." }),
    startedTs: UnixSeconds,
    startedAt: Rfc3339,
    kind: Type.Enum(["node", "added", "attached", "external"], {
      description:
        "`node`: one of the node's configured slots. `added`: added by a user. `attached`: exists while a connection stays open. `external`: a separate program that claims tasks.",
    }),
  },
  { title: "Worker" },
);

const WorkerParams = Type.Object({
  id: Type.String({
    description: "A worker's id or unique id prefix.",
    examples: ["rabbit-1"],
  }),
});

export const AddWorkersBody = Type.Object(
  {
    tags: Type.Optional(
      Type.Union([Type.Array(Type.String()), Type.String()], {
        description: "The workers' tags: an array or a comma-separated string.",
      }),
    ),
    count: Type.Optional(
      Type.Integer({
        minimum: 1,
        maximum: limits.slotsMax,
        description: "The number of workers. Default: 1.",
      }),
    ),
    node: Type.Optional(
      Type.String({ description: "The node to add them to, by name or id. Default: this node." }),
    ),
    attached: Type.Optional(
      Type.Boolean({
        description:
          "Keep the workers only while this connection is open. The response is an event stream that starts with a `workers` event.",
      }),
    ),
    external: Type.Optional(
      Type.Boolean({
        description:
          "Register external workers, which claim tasks with `POST /task/claim/:workerid`.",
      }),
    ),
    lease: Type.Optional(
      Type.Union([Type.Number(), Type.String()], {
        description:
          "For external workers: after this long without a request, the worker is removed and its task is lost. Default: 60s.",
        examples: ["60s"],
      }),
    ),
  },
  {
    additionalProperties: false,
    title: "NewWorkers",
    examples: [{ tags: ["gpu", "linux"], count: 2 }],
  },
);

export const listWorkers = {
  method: "GET",
  path: "/worker/",
  scope: "read",
  summary: "List workers.",
  answers: { 200: Type.Array(Worker) },
} as const satisfies Route;

export const addWorkers = {
  method: "POST",
  path: "/worker/",
  scope: "admin",
  summary: "Add workers (slots with tags).",
  body: AddWorkersBody,
  answers: {
    201: Type.Union([
      Type.Array(Worker),
      plainBody(
        "text/event-stream",
        "For attached workers: a `workers` event, followed by keep-alive comments.",
        'event: workers\ndata: [{"id": "rabbit-3"}]\n\n',
      ),
    ]),
  },
  errors: ["QUEUE_FULL", "NODE_UNKNOWN", "NODE_AWAY", "PEER_UNREACHABLE"],
} as const satisfies Route;

export const findWorker = {
  method: "GET",
  path: "/worker/:id",
  scope: "read",
  summary: "Get a worker.",
  params: WorkerParams,
  answers: { 200: Worker },
} as const satisfies Route;

export const removeWorker = {
  method: "DELETE",
  path: "/worker/:id",
  scope: "admin",
  summary: "Stop a worker after its current task.",
  params: WorkerParams,
  answers: { 200: Type.Object({ id: Worker.properties.id }) },
  errors: ["NODE_AWAY", "PEER_UNREACHABLE"],
} as const satisfies Route;

const changesWorker = <Action extends string>(action: Action, summary: string) =>
  ({
    method: "PUT",
    path: `/worker/:id/${action}`,
    scope: "admin",
    summary,
    params: WorkerParams,
    answers: { 200: Worker },
    errors: ["TRANSITION_ILLEGAL", "NODE_AWAY", "PEER_UNREACHABLE"],
  }) as const satisfies Route;

export const stopWorker = changesWorker("stop", "Stop a worker after its current task.");
export const pauseWorker = changesWorker(
  "pause",
  "Pause a worker so that it takes no new tasks, even after a restart of its node.",
);
export const resumeWorker = changesWorker(
  "resume",
  "Resume a worker that is paused, pausing or stopping.",
);
export const restartWorker = changesWorker(
  "restart",
  "Resume a worker. Unlike `resume`, this also succeeds if the worker is already active.",
);
