import { Type } from "typebox";

import { limits } from "../../core/limits.ts";
import type { Route } from "../rest/route.ts";
import {
  CommaList,
  exampleId,
  IdParams,
  partAnswer,
  plainBody,
  RangeHeader,
  TimeText,
  ownerFilters,
} from "./shared.ts";
import { Task } from "./task.ts";
import { TaskQuery } from "./tasks.ts";

const { since, until, nodes, name, schedule, step, members, label, search } = TaskQuery.properties;

const types = Type.Optional({
  ...CommaList,
  description: "Only tasks of these types.",
  examples: ["bash_task"],
});

export const exportTasks = {
  method: "GET",
  path: "/task/export",
  refusesAnybody: true,
  summary: "Export tasks as JSON Lines, including their secrets.",
  query: Type.Object(
    {
      since: Type.Optional({
        ...TimeText,
        description: "Only tasks that ended at or after this time.",
      }),
      types,
      all: Type.Optional(
        Type.Boolean({ description: "Also export unfinished tasks, regardless of `since`." }),
      ),
    },
    { additionalProperties: false },
  ),
  answers: {
    200: plainBody(
      "application/jsonl",
      "One task per line, with the `record` and `nodes` fields that an import needs.",
    ),
  },
} as const satisfies Route;

export const exportUpload = {
  method: "GET",
  path: "/task/:id/uploads/:sha256",
  scope: "read",
  isForRestricted: true,
  summary: "Download one of a task's uploads as it is stored, for an export.",
  params: Type.Object({
    ...IdParams.properties,
    sha256: Type.String({
      description: "A hash from `record.decided.spec.files` in the task's export line.",
      examples: ["ef2d542423cd092ea3a1426607b42606d55bcc1751cb4734f957128323a42875"],
    }),
  }),
  headers: RangeHeader,
  answers: { 200: plainBody("*/*", "The stored bytes."), 206: partAnswer },
  errors: ["FILE_UNKNOWN", "FILES_GONE", "RANGE_OUTSIDE", "NODE_AWAY", "PEER_UNREACHABLE"],
} as const satisfies Route;

export const listArchived = {
  method: "GET",
  path: "/task/archived",
  scope: "read",
  isForRestricted: true,
  summary: "List the tasks archived on this node after their retention ended, oldest first.",
  query: Type.Object(
    {
      states: Type.Optional({
        ...CommaList,
        description: "Only tasks in these states.",
        examples: ["SUCCESS,ERROR"],
      }),
      types,
      since,
      until,
      nodes,
      name,
      schedule,
      parent: Type.Optional(
        Type.String({
          description: "Only the members of the group with this id or id prefix.",
          examples: [exampleId.slice(0, 8)],
        }),
      ),
      step,
      members,
      label,
      search,
      ...ownerFilters,
      reverseSort: Type.Optional(
        Type.Boolean({
          description: "Sort by creation time, newest first. This reads the whole archive.",
        }),
      ),
      cursor: Type.Optional(
        Type.String({
          description:
            "Continue after this task: its creation time in unix milliseconds, a dash and its id. Implies `reverseSort`.",
          examples: [`1795514400000-${exampleId}`],
        }),
      ),
      limit: Type.Optional(
        Type.Integer({
          minimum: 0,
          maximum: limits.listMax,
          description: "Return only this many of the newest tasks. Default: 500.",
        }),
      ),
    },
    { additionalProperties: false },
  ),
  answers: { 200: Type.Array(Task) },
} as const satisfies Route;

const exampleValue = { seq: 0, n: 0, rev: 0, specHash: "5d41402a", ops: [] };

/** A minimal valid record. */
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

/** One line of an export: the body of `POST /task/import`, or its multipart `data` part. */
export const ImportBody = Type.Object(
  {
    format: Type.Optional(Type.Integer({ description: "2 for an unfinished task. Default: 1." })),
    record: Type.Unknown({ description: "The task record, exactly as exported." }),
    nodes: Type.Record(Type.String(), Type.String(), {
      description: "Maps the id of each node that ran the task to its name.",
    }),
    plan: Type.Optional(
      Type.String({ description: "For a workflow run: its steps, exactly as exported." }),
    ),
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
  summary: "Import an exported task, optionally with its results or uploads.",
  query: Type.Object(
    {
      all: Type.Optional(
        Type.Boolean({ description: "Also accept an unfinished task, which is created paused." }),
      ),
    },
    { additionalProperties: false },
  ),
  body: ImportBody,
  hasOwnParser: true,
  takesFiles: true,
  answers: { 201: Task, 200: Task },
  answerHeaders: { Location: "The task's path." },
  errors: [
    "UPLOAD_INVALID",
    "TASK_GONE",
    "FILE_UNKNOWN",
    "KEY_REUSED",
    "FEATURE_UNSUPPORTED",
    "TASK_UNDECIDED",
    "QUEUE_FULL",
    "SPEC_TOO_LARGE",
  ],
} as const satisfies Route;
