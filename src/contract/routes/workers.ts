import { Type } from "typebox";

import { limits } from "../../core/limits.ts";
import { workerStates } from "../../core/worker.ts";
import type { Route } from "./route.ts";
import { Rfc3339, plainBody, UnixSeconds } from "./shared.ts";

/** A worker as REST answers it: `WorkerView` of core, which a test holds against it. */
export const Worker = Type.Object(
  {
    id: Type.String({ examples: ["rabbit-1"] }),
    node: Type.String({ description: "Name of its node.", examples: ["rabbit"] }),
    tags: Type.Array(Type.String({ examples: ["linux"] })),
    state: Type.Enum(workerStates),
    task: Type.Union([Type.String(), Type.Null()], { description: "The task that it runs." }),
    pid: Type.Integer({ description: "Of its node's daemon." }),
    startedTs: UnixSeconds,
    startedAt: Rfc3339,
    kind: Type.Enum(["node", "added", "attached", "external"], {
      description:
        "Made by the node's slots, by a user, for as long as a connection lives, or a program elsewhere that asks for tasks.",
    }),
  },
  { title: "Worker" },
);

/** A worker in a path. */
const WorkerParams = Type.Object({
  id: Type.String({
    description: "A worker's id, or a prefix that no other has.",
    examples: ["rabbit-1"],
  }),
});

/** The body of `POST /worker/`. */
export const AddWorkersBody = Type.Object(
  {
    tags: Type.Optional(
      Type.Union([Type.Array(Type.String()), Type.String()], {
        description: "Capabilities; a list, or one text with commas.",
      }),
    ),
    count: Type.Optional(
      Type.Integer({ minimum: 1, maximum: limits.slotsMax, description: "Default 1." }),
    ),
    node: Type.Optional(
      Type.String({ description: "By name or id; default: the node that is asked." }),
    ),
    attached: Type.Optional(
      Type.Boolean({
        description:
          "Answer with an event stream that opens with `workers`; they end when it closes.",
      }),
    ),
    external: Type.Optional(
      Type.Boolean({
        description: "They are programs that ask for tasks with POST /task/claim/:workerid.",
      }),
    ),
    lease: Type.Optional(
      Type.Union([Type.Number(), Type.String()], {
        description:
          "With `external`: a worker that is silent for so long is gone, and its task lost. Default 60s.",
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
  summary: "Lists workers.",
  answers: { 200: Type.Array(Worker) },
} as const satisfies Route;

export const addWorkers = {
  method: "POST",
  path: "/worker/",
  scope: "admin",
  summary: "Adds workers (slots with tags).",
  body: AddWorkersBody,
  answers: {
    201: Type.Union([
      Type.Array(Worker),
      plainBody(
        "text/event-stream",
        "Where they are attached: an event `workers`, then comments.",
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
  summary: "Shows a worker.",
  params: WorkerParams,
  answers: { 200: Worker },
} as const satisfies Route;

export const removeWorker = {
  method: "DELETE",
  path: "/worker/:id",
  scope: "admin",
  summary: "Ends a worker after the task that it runs.",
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

export const stopWorker = changesWorker("stop", "Ends a worker after the task that it runs.");
export const pauseWorker = changesWorker("pause", "Lets a worker take no more tasks.");
export const resumeWorker = changesWorker(
  "resume",
  "Lets a worker take tasks again that is paused, or is to end after the one that it runs.",
);
export const restartWorker = changesWorker(
  "restart",
  "As `resume`, and also for a worker that takes tasks already.",
);
