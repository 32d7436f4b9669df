import { Type } from "typebox";

import { limits } from "../../core/limits.ts";
import type { Route } from "./route.ts";
import { CommaList, exampleId, plainBody, TimeText } from "./shared.ts";
import { Task } from "./task.ts";

const types = Type.Optional({
  ...CommaList,
  description: "Of any of these types.",
  examples: ["bash_task"],
});

export const exportTasks = {
  method: "GET",
  path: "/task/export",
  summary: "Tasks that have ended, one JSON object a line, secrets included.",
  query: Type.Object(
    {
      since: Type.Optional({ ...TimeText, description: "Ended at this time or later." }),
      types,
    },
    { additionalProperties: false },
  ),
  answers: {
    200: plainBody("application/jsonl", "Tasks with `record` and `nodes`, which an import reads."),
  },
  errors: ["CALLER_FOREIGN"],
} as const satisfies Route;

export const listArchived = {
  method: "GET",
  path: "/task/archived",
  scope: "read",
  summary: "Tasks that have left the cluster and are kept on this node, the newest last.",
  query: Type.Object(
    {
      states: Type.Optional({
        ...CommaList,
        description: "In any of these states.",
        examples: ["SUCCESS,ERROR"],
      }),
      types,
      limit: Type.Optional(
        Type.Integer({ minimum: 0, maximum: limits.listMax, description: "Default 500." }),
      ),
    },
    { additionalProperties: false },
  ),
  answers: { 200: Type.Array(Task) },
} as const satisfies Route;

const exampleValue = { seq: 0, n: 0, rev: 0, specHash: "5d41402a", ops: [] };

/** About the shortest that there is. */
const exampleRecord = {
  id: exampleId,
  origin: "12D3KooWotter",
  boot: 1,
  seq: 1,
  createdAt: 1_795_514_400_000,
  chain: [{ voters: ["12D3KooWotter"], init: { ...exampleValue, phase: "OPEN", paused: false } }],
  decided: {
    epoch: 0,
    value: {
      ...exampleValue,
      phase: "CLOSED",
      seq: 2,
      n: 1,
      why: "done",
      owner: "12D3KooWotter",
      outcome: { kind: "success", at: 1_795_514_401_000, exitCode: 0 },
    },
    spec: {
      type: "bash_task",
      environment: {},
      tags: [],
      priority: 0,
      onLost: "hold",
      retry: { attempts: 1, backoff: "exponential", delayMs: 0, delayMsMax: 0, jitterPercent: 0 },
      files: [],
      submittedBy: "local",
    },
  },
  started: {},
  ended: {},
  late: {},
  removed: false,
  forced: false,
};

/** The body of `POST /task/import`, and the part `data` of a multipart one: a line of an export. */
export const ImportBody = Type.Object(
  {
    record: Type.Unknown({ description: "As it was exported." }),
    nodes: Type.Record(Type.String(), Type.String(), {
      description: "Names by id of the nodes that it ran on.",
    }),
  },
  {
    additionalProperties: true,
    title: "ExportedTask",
    examples: [{ record: exampleRecord, nodes: { "12D3KooWotter": "otter" } }],
  },
);

export const importTask = {
  method: "POST",
  path: "/task/import",
  summary: "Takes in an ended task of an export, with a tar.gz of each attempt as further parts.",
  body: ImportBody,
  takesFiles: true,
  answers: { 201: Task, 200: Task },
  answerHeaders: { Location: "The path of the task." },
  errors: ["UPLOAD_INVALID", "TASK_GONE"],
} as const satisfies Route;
