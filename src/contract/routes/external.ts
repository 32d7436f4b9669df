import { Type } from "typebox";

import type { Route } from "../rest/route.ts";
import { IdParams, plainBody, waitQuery } from "./shared.ts";
import { Task } from "./task.ts";

const attempt = Type.Integer({
  minimum: 1,
  description: "The task's `attempt` from the claim response.",
  examples: [1],
});

/** Mirrors `Assignment` in the control port; a test checks that the two match. */
export const AssignmentAnswer = Type.Object(
  {
    task: Task,
    argv: Type.Array(Type.String(), {
      description: "The program and arguments that a built-in worker would run.",
      examples: [["/bin/bash", "-c", "make test"]],
    }),
    environment: Type.Record(Type.String(), Type.String(), {
      description: "The task's variables and Blanket's own, with secrets unmasked.",
      examples: [{ DEFAULT_COMMAND: "make test" }],
    }),
    lease: Type.Number({
      description: "The worker must call the node again within this many seconds.",
      examples: [60],
    }),
  },
  { title: "Assignment" },
);

export const claimTask = {
  method: "POST",
  path: "/task/claim/:workerid",
  summary: "Claim a task for an external worker. Returns 204 if none is available.",
  params: Type.Object({
    workerid: Type.String({
      description: "The worker's id, from `POST /worker/`.",
      examples: ["rabbit-external-1"],
    }),
  }),
  query: waitQuery("How long to wait for a task.", {}),
  answers: { 200: AssignmentAnswer, 204: Type.Null() },
  errors: ["WORKER_UNKNOWN", "ID_AMBIGUOUS", "TRANSITION_ILLEGAL"],
} as const satisfies Route;

const RunBody = Type.Object({ attempt }, { additionalProperties: false, title: "Begun" });

export const runTask = {
  method: "PUT",
  path: "/task/:id/run",
  summary: "Report that an external worker has started a task. Repeat it as a heartbeat.",
  params: IdParams,
  body: RunBody,
  answers: { 200: Task },
  errors: ["TRANSITION_ILLEGAL"],
} as const satisfies Route;

const FinishBody = Type.Object(
  {
    attempt,
    exitCode: Type.Optional(
      Type.Integer({ minimum: 0, maximum: 255, description: "The exit code; 0 means SUCCESS." }),
    ),
    state: Type.Optional(
      Type.Enum(["SUCCESS", "ERROR"], { description: "The outcome, if there is no exit code." }),
    ),
    note: Type.Optional(Type.String({ description: "Stored as the task's `reason`." })),
  },
  {
    additionalProperties: false,
    title: "Finished",
    examples: [{ attempt: 1, exitCode: 0, note: "12 tests passed" }],
  },
);

export const finishTask = {
  method: "PUT",
  path: "/task/:id/finish",
  summary: "Report the outcome of an external worker's task.",
  params: IdParams,
  body: FinishBody,
  answers: { 200: Task },
  errors: ["TRANSITION_ILLEGAL", "TASK_UNDECIDED"],
} as const satisfies Route;

export const addToLog = {
  method: "POST",
  path: "/task/:id/log",
  summary: "Append the request body to the log of an external worker's task.",
  params: IdParams,
  query: Type.Object(
    {
      attempt,
      stream: Type.Optional(Type.Enum(["stdout", "stderr"], { description: "Default: stdout." })),
    },
    { additionalProperties: false },
  ),
  body: plainBody("application/octet-stream", "The output to append.", "frogs = 5\n"),
  answers: { 204: Type.Null() },
  errors: ["TRANSITION_ILLEGAL"],
} as const satisfies Route;

export const addResult = {
  method: "PUT",
  path: "/results/:id/*",
  summary: "Upload a result file for an external worker's task.",
  params: Type.Object({
    id: IdParams.properties.id,
    "*": Type.String({
      description: "A path relative to the task's directory.",
      examples: ["report.txt"],
    }),
  }),
  query: Type.Object({ attempt }, { additionalProperties: false }),
  body: plainBody("application/octet-stream", "The file's contents.", "frogs = 5\n"),
  answers: { 204: Type.Null() },
  errors: ["UPLOAD_INVALID", "UPLOAD_TOO_LARGE", "TRANSITION_ILLEGAL"],
} as const satisfies Route;
