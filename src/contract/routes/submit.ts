import { Type } from "typebox";

import { limits } from "../../core/limits.ts";
import { stepConditions } from "../../core/spec/dependency.ts";
import { gitHeaderPattern } from "../../core/spec/git-state.ts";
import type { Route } from "../rest/route.ts";
import { submitProperties } from "../rest/user-fields.ts";
import { Uploads } from "./blobs.ts";
import { groupSubmitProperties } from "./group.ts";
import { ErrorAnswer, exampleKey, taskFaults, waitQuery } from "./shared.ts";
import { Task } from "./task.ts";

const Scalar = Type.Union([Type.String(), Type.Number(), Type.Boolean(), Type.Null()]);

/** The body of `POST /task/`, or its multipart `data` part. A null field counts as absent. */
export const SubmitBody = Type.Object(
  {
    type: Type.String({
      description:
        "The name of a task type, or `./NAME.toml` to run the upload `.blanket/type.toml`.",
      examples: ["bash_task"],
    }),
    command: Type.Optional(
      Type.Union([Type.String(), Type.Array(Type.String())], {
        description:
          "For a `bash_task`: a command line, or a program and its arguments, as for `blanket run`. In an array, `{}` is the item and `{NAME}` a column. It sets the variable `DEFAULT_COMMAND`.",
        examples: ["make test"],
      }),
    ),
    environment: Type.Optional(
      Type.Record(Type.String(), Scalar, {
        description:
          "Environment variables. Values are stored as strings; null becomes the empty string.",
      }),
    ),
    sealedEnvironment: Type.Optional(
      Type.Record(Type.String(), Type.String(), {
        description:
          "The environment of the caller's shell. It is stored encrypted, never returned, and not compared for a `key`. It needs `cwd`, and only nodes that have that directory take the task. Its variable `BLANKET_CALLER` passes on a umask and soft limits, as in `uid=1000 umask=027 stack=unlimited`.",
      }),
    ),
    secrets: Type.Optional(
      Type.Record(Type.String(), Type.String(), {
        description:
          "Variables that are stored only encrypted, never returned, and masked in the task's logs. For a `key`, only their names are compared.",
      }),
    ),
    jobScript: Type.Optional(
      Type.String({
        description:
          "The text of a script that the command runs. Its `#SBATCH`, `#PBS` or `#$` lines give defaults for the other fields. It is not stored. By default it is the command of a `bash_task` itself.",
        maxLength: limits.jobScriptBytesMax,
        examples: ["#!/bin/bash\n#SBATCH --time=10"],
      }),
    ),
    tags: Type.Optional(
      Type.Union([Type.Array(Type.String()), Type.String()], {
        description:
          "Tags to require in addition to the type's: an array or a comma-separated string.",
        examples: [["linux"]],
      }),
    ),
    key: Type.Optional(
      Type.String({
        description: "Idempotency key. Submitting the same key again returns the existing task.",
      }),
    ),
    ...submitProperties,
    uploads: Type.Optional(Uploads),
    ...groupSubmitProperties,
  },
  {
    additionalProperties: false,
    title: "NewTask",
    examples: [{ type: "bash_task", command: "make test", key: exampleKey }],
  },
);

const SubmittedTask = Type.Interface(
  [Task],
  {
    warnings: Type.Array(Type.String(), {
      description: "Reasons why the task may not start soon, or has too few voters.",
      examples: [[]],
    }),
  },
  { title: "SubmittedTask" },
);

/** One result per submitted task, in request order. */
const SubmittedTasks = Type.Array(
  Type.Union([
    Type.Object({
      status: Type.Enum([200, 201, 202], {
        description: "The status that a single submission would return.",
      }),
      task: SubmittedTask,
    }),
    Type.Interface([ErrorAnswer], {
      status: Type.Integer({
        description: "The error status that a single submission would return.",
      }),
    }),
  ]),
);

export const submitTask = {
  method: "POST",
  path: "/task/",
  scope: "submit",
  isForRestricted: true,
  summary: "Submit a task or an array of tasks.",
  query: waitQuery(
    "Wait up to this long for the task to end, then return 504. Seconds or a duration such as 30s.",
    {},
  ),
  body: Type.Union([SubmitBody, Type.Array(SubmitBody, { maxItems: limits.submissionsMax })], {
    description:
      "An overloaded node returns 429 REQUESTS_TOO_MANY with details.reason OVERLOADED. It has then created nothing, so the request is safe to repeat.",
  }),
  hasOwnParser: true,
  takesFiles: true,
  headers: Type.Object({
    "Idempotency-Key": Type.Optional(
      Type.String({ description: "An alternative to the field `key`.", examples: [exampleKey] }),
    ),
    "Blanket-Key-Optional": Type.Optional(
      Type.String({
        description:
          "With `true`, a single task does not wait for the nodes that record keys. If most of them are unreachable, it is created without its key, and only this node recognizes a repeat, until it restarts.",
        examples: ["true"],
      }),
    ),
    "Blanket-Cwd-Git": Type.Optional(
      Type.String({
        description:
          "The Git commit of `cwd`, followed by `-modified` if the files differ from it.",
        examples: ["9fceb02d0ae598e95dc970b74767f19372d61af8-modified"],
        pattern: gitHeaderPattern,
      }),
    ),
    "Blanket-Cwd-Id": Type.Optional(
      Type.String({
        description:
          "With `here`: the id of the client's directory, or `any` for any with that path.",
        examples: ["1767225600:2049:131074"],
        maxLength: 100,
      }),
    ),
  }),
  answers: {
    201: SubmittedTask,
    200: Type.Union([SubmittedTask, SubmittedTasks]),
    202: SubmittedTask,
    207: SubmittedTasks,
  },
  answerHeaders: { Location: "The task's path. Not set when an array is submitted." },
  errors: [
    ...taskFaults,
    "FEATURE_UNSUPPORTED",
    "ID_AMBIGUOUS",
    "KEY_REUSED",
    "POOL_UNKNOWN",
    "QUEUE_FULL",
    "STREAMS_TOO_MANY",
    "TASK_UNDECIDED",
    "TASK_UNKNOWN",
    "WAIT_TIMEOUT",
  ],
} as const satisfies Route;

const textOrNull = (description: string) =>
  Type.Union([Type.String(), Type.Null()], { description });

const StepPreview = Type.Object({
  name: Type.String({ description: "Empty unless the task is a workflow run." }),
  type: Type.String(),
  needs: Type.Array(Type.String()),
  if: Type.Enum([...stepConditions]),
  onlyIf: textOrNull("Its `only_if` in words."),
  count: Type.Union([Type.Integer(), Type.Null()], {
    description: "Its tasks or items. Null if they are not known before the run.",
  }),
  items: Type.Array(Type.String(), { description: `The first ${limits.previewItemsMax}.` }),
  problem: textOrNull("Why its items cannot be read, so that it would fail."),
});

export const previewSubmission = {
  method: "POST",
  path: "/submission/preview",
  scope: "submit",
  isForRestricted: true,
  summary: "Check a submission and list its steps and items, without creating a task.",
  body: SubmitBody,
  hasOwnParser: true,
  takesFiles: true,
  answers: {
    200: Type.Object({
      command: textOrNull(
        "That of the first task. Null for a workflow, or if this node lacks the type.",
      ),
      steps: Type.Array(StepPreview),
      warnings: Type.Array(Type.String()),
    }),
  },
  errors: submitTask.errors.filter(
    (code) => code !== "STREAMS_TOO_MANY" && code !== "WAIT_TIMEOUT",
  ),
} as const satisfies Route;
