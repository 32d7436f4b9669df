// The routes with which a running task reports on itself.

import { Type } from "typebox";

import { limits } from "../../core/limits.ts";
import type { Route } from "../rest/route.ts";
import { IdParams } from "./shared.ts";
import { Task } from "./task.ts";

const percent = Type.Number({
  minimum: 0,
  maximum: 100,
  description: "Percent complete.",
  examples: [62],
});
const note = Type.Optional(
  Type.String({ description: "A short description of the current step.", examples: ["linking"] }),
);
const attempt = Type.Optional(
  Type.Integer({
    minimum: 1,
    description: "Return 409 unless this attempt is still running.",
    examples: [1],
  }),
);

/** The body of `PUT /task/:id/progress`. Shell scripts can send the same fields in the query. */
const ProgressBody = Type.Object(
  { progress: percent, note, attempt },
  { additionalProperties: false },
);

export const tellProgress = {
  method: "PUT",
  path: "/task/:id/progress",
  scope: "submit",
  isForRestricted: true,
  isForTasks: true,
  summary: "Report a running task's progress, in the body or the query.",
  params: IdParams,
  query: Type.Object(
    { progress: Type.Optional(percent), note, attempt },
    { additionalProperties: false },
  ),
  body: ProgressBody,
  onEmptyBody: "query",
  answers: { 200: Task },
  errors: ["TRANSITION_ILLEGAL"],
} as const satisfies Route;

const CheckpointBody = Type.Object(
  {
    checkpoint: Type.Optional(
      Type.String({
        description: `The state to resume from: at most ${limits.checkpointBytesMax} bytes. If it is absent, the earlier text stays.`,
        examples: ["frame 1200"],
      }),
    ),
    files: Type.Optional(
      Type.Array(Type.String(), {
        maxItems: limits.checkpointPathsMax,
        description:
          "Files, directories or globs in the task's directory, which the node copies to the voters. They replace all earlier files. If it is absent, those stay.",
        examples: [[]],
      }),
    ),
    attempt,
  },
  { additionalProperties: false, examples: [{ checkpoint: "frame 1200" }] },
);

export const saveCheckpoint = {
  method: "PUT",
  path: "/task/:id/checkpoint",
  scope: "submit",
  isForTasks: true,
  summary:
    "Save a checkpoint. Later attempts of the task receive its text in `BLANKET_CHECKPOINT`, and its files in their directory.",
  params: IdParams,
  body: CheckpointBody,
  answers: { 200: Task },
  errors: [
    "TRANSITION_ILLEGAL",
    "TASK_UNDECIDED",
    "NODE_AWAY",
    "FILE_UNKNOWN",
    "UPLOAD_TOO_LARGE",
    "FEATURE_UNSUPPORTED",
  ],
} as const satisfies Route;
