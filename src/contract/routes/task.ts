import { Type } from "typebox";

import { type TaskCause, taskCauses } from "../../core/causes.ts";
import { type UserAction, userActions } from "../../core/record/actions.ts";
import { deletedParts, deletionCauses } from "../../core/record/holder.ts";
import { deliveryStates } from "../../core/record/receipt.ts";
import { taskStates, type TaskState } from "../../core/task/state.ts";
import { viewProperties } from "../rest/user-fields.ts";
import { GitState } from "./blobs.ts";
import { groupProperties } from "./group.ts";
import { exampleId, exampleKey, Rfc3339, UnixSeconds, personFields } from "./shared.ts";

const Deletion = Type.Object({
  node: Type.String({ examples: ["rabbit"] }),
  what: Type.Enum([...deletedParts], { description: "`files` are the logs and the results." }),
  why: Type.Enum([...deletionCauses]),
  at: Type.String({ examples: ["2026-11-24T03:00:00.000Z"] }),
  paths: Type.Optional(Type.Array(Type.String(), { description: "The virtual environments." })),
});

export const State = Type.Enum([...taskStates] as TaskState[], {
  title: "State",
  description: "SUCCESS, ERROR, TIMEDOUT, STOPPED, EXPIRED, SKIPPED and LOST are final.",
  examples: ["WAITING"],
});

/** The example task is still waiting, so these times are 0. */
const notYet = { ...UnixSeconds, examples: [0] };

const maybeText = (description: string) =>
  Type.Union([Type.String(), Type.Null()], { description });
const maybeTime = Type.Union([Rfc3339, Type.Null()]);
const maybeInteger = (description: string) =>
  Type.Union([Type.Integer(), Type.Null()], { description });

export const usageProperties = {
  cpuMs: Type.Integer({ description: "User and system time of all processes.", examples: [5_400] }),
  memoryBytesPeak: Type.Integer({
    description: "The most memory that was in use at once. 0 if that could not be measured.",
    examples: [48_000_000],
  }),
};

const maybeUsage = (description: string) =>
  Type.Union([Type.Object(usageProperties), Type.Null()], { description });

/** Not an enum, so that a generated client accepts the values of a later release. */
const Cause = Type.Union([Type.Unsafe<TaskCause>(Type.String()), Type.Null()], {
  description: `A stable code for \`reason\`: ${taskCauses.join(", ")}. Later releases may add codes.`,
});

const Attempt = Type.Object({
  attempt: Type.Integer({ description: "The attempt number, starting at 1." }),
  node: Type.String(),
  workerId: Type.String(),
  pid: Type.Integer(),
  startedAt: Rfc3339,
  finishedAt: maybeTime,
  exitCode: maybeInteger("The exit code, if the command exited normally."),
  signal: maybeText("The signal that killed the command, if any."),
  usage: maybeUsage("Null until the attempt ends, and if it was not measured."),
  reason: maybeText("Why the attempt ended, if the exit code and signal do not explain it."),
  cause: Cause,
});

const File = Type.Object({
  path: Type.String({ description: "Relative to the task's directory." }),
  sha256: Type.String(),
  sizeBytes: Type.Integer(),
  unpack: Type.Optional(
    Type.Literal(true, { description: "Set for a tar file that is unpacked at `path`." }),
  ),
  executable: Type.Optional(Type.Literal(true, { description: "Set for an executable file." })),
  private: Type.Optional(Type.Literal(true, { description: "Set if only the owner may read it." })),
  modifiedAt: Type.Optional(
    Type.Integer({ description: "A single file's modification time, in Unix milliseconds." }),
  ),
  times: Type.Optional(
    Type.String({ description: "The hash of a directory's modification times." }),
  ),
  git: Type.Optional(GitState),
  isList: Type.Optional(
    Type.Literal(true, { description: "Set if the content is a list of further uploads." }),
  ),
});

const Notification = Type.Object({
  id: Type.String({ description: "The same on every node and in every retry." }),
  event: Type.String({ examples: ["failure"] }),
  channel: Type.String({ examples: ["ops"] }),
  account: Type.Optional(
    Type.String({ description: "Set if it goes to this person, and not to the fixed addresses." }),
  ),
  state: Type.Enum([...deliveryStates, "withheld"], {
    description:
      "`failed` means that it was given up, and `withheld` that it was not worth sending.",
  }),
  at: maybeTime,
  node: maybeText("The node that sent it, or last tried to."),
  error: maybeText("Why it has not been delivered."),
  pausedUntil: Type.Optional(
    Type.With(Rfc3339, { description: "Set while it waits because its channel is paused." }),
  ),
  summary: maybeText("The id of the summary that was sent in its place."),
});

/** Mirrors `TaskView` in core; a test checks that the two match. */
export const Task = Type.Object(
  {
    id: Type.String({ description: "UUID version 8.", examples: [exampleId] }),
    type: Type.String({ examples: ["bash_task"] }),
    state: State,
    reason: maybeText("Why the task is waiting or held, or why it ended."),
    cause: Cause,
    progress: Type.Number({ description: "Percent complete, from 0 to 100." }),
    progressNote: maybeText("The note from the latest progress report."),
    checkpoint: maybeText("The latest checkpoint saved for later attempts."),
    checkpointBytes: maybeInteger("The packed size of that checkpoint's files, if it has any."),
    job: Type.Union(
      [
        Type.Object({
          id: Type.String(),
          status: Type.String(),
          state: Type.Optional(
            Type.String({
              description:
                "As the batch system last listed it: `queued`, `stalled` if it will not start by itself, `running` or `suspended`.",
            }),
          ),
          wallTime: Type.Optional(
            Type.Integer({
              description:
                "The wall time that Slurm or PBS has granted, in seconds. Absent if it is unlimited or not known.",
            }),
          ),
        }),
        Type.Null(),
      ],
      {
        description:
          "The driver's id for the current attempt, such as a Slurm job id, and what the job is waiting for. Either may be empty.",
        examples: [null],
      },
    ),
    cleanups: Type.Array(
      Type.Object({
        attempt: Type.Integer(),
        id: Type.String({ examples: [exampleId] }),
        state: State,
      }),
      { description: "The tasks that clean up after its attempts, oldest first.", examples: [[]] },
    ),
    cleanupOf: Type.Union(
      [Type.Object({ id: Type.String(), attempt: Type.Integer() }), Type.Null()],
      {
        description: "If the task is a cleanup, the task and the attempt that it cleans up after.",
        examples: [null],
      },
    ),
    tags: Type.Array(Type.String(), {
      description: "Tags that a worker must have to run the task.",
      examples: [["bash", "unix"]],
    }),
    requires: Type.Array(Type.String(), {
      description: "Features that a node must support to run the task.",
      examples: [[]],
    }),
    defaultEnv: Type.Record(Type.String(), Type.String(), {
      description:
        "The type's defaults merged with the task's variables. Values that look like secrets are masked.",
      examples: [{ DEFAULT_COMMAND: "make test" }],
    }),
    pid: Type.Integer({ description: "The command's process id; 0 until the task starts." }),
    workerId: Type.String({
      description: "The worker's id; empty until the task starts.",
      examples: [""],
    }),
    node: maybeText("The name of the node that claimed the task."),
    resultDir: Type.String({ examples: [`/srv/blanket/results/${exampleId}`] }),
    copies: Type.Union(
      [
        Type.Array(
          Type.Object({
            node: Type.String({ examples: ["rabbit"] }),
            holds: Type.Enum(["all", "tail"], {
              description: "`tail` is only the last 8 KiB of each log stream.",
            }),
          }),
        ),
        Type.Null(),
      ],
      {
        description:
          "The nodes that have the latest attempt's logs and results. Empty if they are gone, and null until the task is claimed.",
      },
    ),
    deletions: Type.Optional(
      Type.Array(Deletion, {
        description: "What nodes have deleted to free space. Absent if that is nothing.",
      }),
    ),
    typeDigest: Type.String({
      description:
        "SHA-256 of the task type file that was used. For a group, or before a start, that of the current file.",
      examples: [""],
    }),
    ...viewProperties,
    key: Type.Union([Type.String(), Type.Null()], {
      description: "The idempotency key.",
      examples: [exampleKey],
    }),

    attempt: Type.Integer({ description: "The number of attempts so far." }),
    attempts: Type.Array(Attempt, { examples: [[]] }),
    exitCode: maybeInteger("The last attempt's exit code, if it exited normally."),
    signal: maybeText("The signal that killed the last attempt, if any."),
    usage: maybeUsage("The last attempt's usage, once it has ended. See also `GET /usage`."),
    hasSealedEnvironment: Type.Optional(
      Type.Literal(true, { description: "Set if it was submitted with a `sealedEnvironment`." }),
    ),
    commits: Type.Optional(
      Type.Array(
        Type.Object({
          path: Type.String({ description: "That of an upload, or the task's `cwd`." }),
          commit: GitState.properties.commit,
          isModified: Type.Boolean({ description: "The files differed from the commit." }),
        }),
        { description: "The Git commits that its files came from." },
      ),
    ),
    secretNames: Type.Optional(
      Type.Array(Type.String(), { description: "The names of the `secrets` that it was given." }),
    ),
    nodeClosesAt: Type.Optional(
      Type.String({
        description:
          "When the wall time of the temporary node that runs the task will stop it, in RFC 3339.",
      }),
    ),
    timeoutMax: Type.Optional(
      Type.Number({
        description:
          "The limit of `timeout_max` on this task, in seconds, or an admin's extension of it. Absent if it has none.",
      }),
    ),
    isFileUnread: Type.Optional(
      Type.Literal(true, {
        description:
          "This node could not read its submitted file, so `timeout`, `environment` and `image` lack what that sets.",
      }),
    ),
    gpus: Type.Optional(
      Type.Immutable(
        Type.Array(Type.String(), {
          description: "The cards of its last attempt, as in `CUDA_VISIBLE_DEVICES`.",
        }),
      ),
    ),
    addresses: Type.Record(Type.String(), Type.String(), {
      description: "`HOST:PORT` for each of its `ports`, by name, while it runs.",
      examples: [{}],
    }),
    files: Type.Array(File, { description: "Uploaded files.", examples: [[]] }),
    voters: Type.Array(Type.String({ examples: ["rabbit"] }), {
      description:
        "The nodes that vote on changes to the task. A majority of them must be reachable.",
    }),
    submittedBy: Type.String({ examples: ["local"] }),
    owner: Type.String({
      description: "The user or name of the submitter's token, or a local submitter's Unix user.",
      examples: ["root"],
    }),
    actions: Type.Array(
      Type.Object({
        action: Type.Enum([...userActions] as UserAction[]),
        by: Type.String(),
        at: Rfc3339,
      }),
      { description: "Who last took each action on the task, oldest first.", examples: [[]] },
    ),
    ...personFields,
    editors: Type.Optional(
      Type.Array(Type.String(), {
        description:
          "The other owners who have edited or retried the task, or one of which it is a copy. A final `*` stands for more. Absent if there are none.",
      }),
    ),
    schedule: maybeText("The schedule, if this task is one of its runs."),
    scheduledAt: maybeText("The time of the tick that this run is for, in RFC 3339."),
    scheduleChanged: Type.Optional(
      Type.Literal(true, { description: "Its schedule's task has changed. A retry ignores that." }),
    ),
    damagedData: Type.Optional(
      Type.Array(Type.String(), {
        description:
          "The versions of data sets that were damaged on its node while it could have read them. An array or a gang has those of its members.",
        examples: [["cats@3"]],
      }),
    ),
    ...groupProperties,
    notifications: Type.Array(Notification, {
      description: "The messages so far, and their delivery.",
      examples: [[]],
    }),
    retryOf: maybeText("The original task, if this one is a manual retry."),
    retriedBy: maybeText("The newest manual retry of this task, if the cluster still has one."),
    kept: Type.Optional(
      Type.Object(
        {
          rule: Type.Enum(["removal", "period", "last-runs", "run-limit"], {
            description:
              "It stays until it is removed, until the date, while it is one of its schedule's last runs, or at most until the date because its schedule limits its runs.",
          }),
          until: maybeTime,
          isArchived: Type.Optional(Type.Literal(true, { description: "It is then archived." })),
        },
        { description: "How long it is kept. Absent until it and its group have ended." },
      ),
    ),
    foldedRuns: Type.Optional(
      Type.Integer({
        description: "In a `folded` list: the earlier runs that this one stands for.",
      }),
    ),
    revision: Type.Integer({
      description: "Increases with each edit, pause and resume. Also sent as the `ETag`.",
    }),
    createdTs: UnixSeconds,
    createdAt: Rfc3339,
    startedTs: notYet,
    startedAt: maybeTime,
    finishedTs: notYet,
    finishedAt: maybeTime,
    lastUpdatedTs: UnixSeconds,
    lastUpdatedAt: Rfc3339,
  },
  { title: "Task" },
);
