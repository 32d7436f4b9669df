import { Type } from "typebox";

import type { Route } from "../rest/route.ts";
import { editProperties } from "../rest/user-fields.ts";
import { Uploads } from "./blobs.ts";
import { StepRetry } from "./group.ts";
import {
  IdParams,
  IfMatchHeader,
  partAnswer,
  plainBody,
  RangeHeader,
  revisionTag,
  taskFaults,
} from "./shared.ts";
import { Task } from "./task.ts";

const Scalar = Type.Union([Type.String(), Type.Number(), Type.Boolean(), Type.Null()]);

/**
 * The body of `PATCH /task/:id`, or its multipart `data` part. Omitted fields keep their values, as
 * in JSON Merge Patch (RFC 7396).
 */
export const EditBody = Type.Object(
  {
    environment: Type.Optional(
      Type.Record(Type.String(), Scalar, {
        description: "Variables to set. null removes a variable; omitted variables are unchanged.",
      }),
    ),
    secrets: Type.Optional(
      Type.Record(Type.String(), Type.String(), {
        description:
          "Secrets to add or replace. To remove one, set its name to null in `environment`.",
      }),
    ),
    tags: Type.Optional(
      Type.Union([Type.Array(Type.String()), Type.String()], {
        description:
          "Tags that a worker must have. Replaces all of the task's tags, including those from its type.",
        examples: [["linux"]],
      }),
    ),
    ...editProperties,
    uploads: Type.Optional(Uploads),
    files: Type.Optional(
      Type.Record(Type.String(), Type.Null(), {
        description:
          "Uploaded files or directories to remove, each mapped to null. Add new ones with `uploads` or as multipart parts.",
      }),
    ),
  },
  {
    additionalProperties: false,
    title: "Edit",
    examples: [{ environment: { DEFAULT_COMMAND: "make all" }, priority: 5 }],
  },
);

const FileParams = Type.Object({
  ...IdParams.properties,
  "*": Type.String({
    description: "A path relative to the task's directory.",
    examples: ["in/data.csv"],
  }),
});

const edits = {
  scope: "submit",
  isForRestricted: true,
  headers: IfMatchHeader,
  answers: { 200: Task },
  answerHeaders: revisionTag,
  errors: [
    ...taskFaults,
    "FEATURE_UNSUPPORTED",
    "FIELD_INVALID",
    "FILE_UNKNOWN",
    "POOL_UNKNOWN",
    "TRANSITION_ILLEGAL",
    "TASK_CHANGED",
    "TASK_UNDECIDED",
  ],
} as const satisfies Partial<Route>;

export const editTask = {
  ...edits,
  method: "PATCH",
  path: "/task/:id",
  summary: "Edit a task that has not been claimed.",
  params: IdParams,
  body: EditBody,
  hasOwnParser: true,
  takesFiles: true,
} as const satisfies Route;

export const retryTask = {
  method: "PUT",
  path: "/task/:id/retry",
  scope: "submit",
  isForRestricted: true,
  summary: "Retry an ended task as a new task, or rerun the failed members of a group.",
  params: IdParams,
  query: Type.Object(
    {
      force: Type.Optional(
        Type.Boolean({
          description: "Retry the task even if it is HELD. The command may then run twice.",
        }),
      ),
      copy: Type.Optional(
        Type.Boolean({
          description: "Run all of a group again as a new group. The original keeps its results.",
        }),
      ),
      fresh: Type.Optional(
        Type.Boolean({
          description:
            "Start over. By default, work that did not succeed resumes from its checkpoint.",
        }),
      ),
    },
    { additionalProperties: false },
  ),
  headers: IfMatchHeader,
  answers: { 201: Task },
  answerHeaders: { Location: "The new task's path. A group keeps its id." },
  errors: [
    "TRANSITION_ILLEGAL",
    "TASK_UNDECIDED",
    "QUEUE_FULL",
    "FILES_GONE",
    "NODE_AWAY",
    "FEATURE_UNSUPPORTED",
  ],
} as const satisfies Route;

/** The fields that a retry takes in addition to those of an edit. */
export const RetryFields = Type.Object({
  from: Type.Optional(
    Type.Array(Type.String(), {
      description:
        "Steps or members that run again even if they succeeded, with all that depends on them: `build`, `align/7`, `align/failed`, `sub/step`, or an index of an array.",
      examples: [["build"]],
    }),
  ),
  array: Type.Optional(
    Type.Object(
      { each: Type.Optional(Type.String()), uploads: Type.Optional(Type.String()) },
      {
        additionalProperties: false,
        description:
          "Replaces the items of an array. Set one field, as in a submission. Members whose items are unchanged are kept.",
        examples: [{ uploads: "images.sha256" }],
      },
    ),
  ),
  dryRun: Type.Optional(Type.Boolean({ description: "Only return what the retry would do." })),
  ...retryTask.query.properties,
});

const Retried = Type.Object(
  {
    task: Task,
    steps: Type.Array(StepRetry, {
      description: "What happens to each step of a group that keeps its id. Empty for a copy.",
    }),
  },
  { title: "Retried" },
);

export const retryWithChanges = {
  ...retryTask,
  method: "POST",
  summary: "Retry an ended task or group with changes. A dry run returns 200 and the original.",
  query: Type.Object({}, { additionalProperties: false }),
  body: Type.Object(
    { ...EditBody.properties, ...RetryFields.properties },
    { additionalProperties: false, title: "Retry", examples: [{ priority: 5 }] },
  ),
  hasOwnParser: true,
  takesFiles: true,
  answers: { 200: Retried, 201: Retried },
  answerHeaders: {},
  errors: [...new Set([...edits.errors, ...retryTask.errors])],
} as const satisfies Route;

const ScheduleBody = Type.Object(
  { notBefore: Type.Required(Type.Pick(EditBody, ["notBefore"])).properties.notBefore },
  { additionalProperties: false, examples: [{ notBefore: "2026-11-24T10:00:00Z" }] },
);

export const scheduleTask = {
  ...edits,
  method: "PUT",
  path: "/task/:id/schedule",
  summary: "Change the start time of a task that has not been claimed.",
  params: IdParams,
  body: ScheduleBody,
} as const satisfies Route;

export const readTaskFile = {
  method: "GET",
  path: "/task/:id/files/*",
  scope: "read",
  isForRestricted: true,
  summary: "Download a file that was uploaded with a task.",
  params: FileParams,
  headers: RangeHeader,
  answers: {
    200: plainBody("*/*", "The file's contents."),
    206: partAnswer,
  },
  errors: ["FILE_UNKNOWN", "FILES_GONE", "RANGE_OUTSIDE", "NODE_AWAY", "PEER_UNREACHABLE"],
} as const satisfies Route;

export const readTaskInputs = {
  method: "GET",
  path: "/task/:id/inputs.tar.gz",
  scope: "read",
  isForRestricted: true,
  summary: "Download all uploads of a task as they were sent.",
  params: IdParams,
  answers: { 200: plainBody("application/gzip", "The tarball.") },
  errors: ["FILE_UNKNOWN", "FILES_GONE", "NODE_AWAY", "PEER_UNREACHABLE"],
} as const satisfies Route;

export const putTaskFile = {
  ...edits,
  method: "PUT",
  path: "/task/:id/files/*",
  summary: "Add or replace a file of a task that has not been claimed.",
  params: FileParams,
  body: plainBody("application/octet-stream", "The file's contents.", "frogs,5\n"),
} as const satisfies Route;

export const removeTaskFile = {
  ...edits,
  method: "DELETE",
  path: "/task/:id/files/*",
  summary: "Remove an uploaded file from a task that has not been claimed.",
  params: FileParams,
} as const satisfies Route;
