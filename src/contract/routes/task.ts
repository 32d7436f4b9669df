import { Type } from "typebox";

import { taskStates, type TaskState } from "../../core/task/state.ts";
import { exampleId, exampleKey, Rfc3339, UnixSeconds } from "./shared.ts";

/** A task's state. */
export const State = Type.Enum([...taskStates] as TaskState[], {
  title: "State",
  description: "SUCCESS, ERROR, TIMEDOUT, STOPPED, EXPIRED, SKIPPED and LOST are final.",
  examples: ["WAITING"],
});

/** What happens to a claimed task whose end can never be known. */
export const OnLostChoice = Type.Enum(["hold", "rerun", "skip"]);

/** A task that waits has none yet. */
const notYet = { ...UnixSeconds, examples: [0] };

const maybeText = (description: string) =>
  Type.Union([Type.String(), Type.Null()], { description });
const maybeTime = Type.Union([Rfc3339, Type.Null()]);
const maybeInteger = (description: string) =>
  Type.Union([Type.Integer(), Type.Null()], { description });

const Attempt = Type.Object({
  attempt: Type.Integer({ description: "Counted from 1." }),
  node: Type.String(),
  workerId: Type.String(),
  pid: Type.Integer(),
  startedAt: Rfc3339,
  finishedAt: maybeTime,
  exitCode: maybeInteger("Where the command exited by itself."),
  signal: maybeText("Where a signal ended it."),
  reason: maybeText("Why, where code and signal do not say it."),
});

const File = Type.Object({
  path: Type.String({ description: "Relative to the task's directory." }),
  sha256: Type.String(),
  sizeBytes: Type.Integer(),
});

/**
 * A task as REST answers it: `TaskView` of core, field by field, which a test holds against it.
 */
export const Task = Type.Object(
  {
    id: Type.String({ description: "UUID version 8.", examples: [exampleId] }),
    type: Type.String({ examples: ["bash_task"] }),
    state: State,
    reason: maybeText("Why it waits, is held, or ended as it did."),
    progress: Type.Number({ description: "0 to 100." }),
    progressNote: maybeText("What the task last said beside its progress."),
    checkpoint: maybeText("What an attempt last left for those after it."),
    tags: Type.Array(Type.String(), {
      description: "Capabilities that a worker must have.",
      examples: [["bash", "unix"]],
    }),
    defaultEnv: Type.Record(Type.String(), Type.String(), {
      description: "The merged environment; values of names that look secret are masked.",
      examples: [{ DEFAULT_COMMAND: "make test" }],
    }),
    pid: Type.Integer({ description: "0 before it starts." }),
    workerId: Type.String({ description: "Empty before it starts.", examples: [""] }),
    node: maybeText("Name of the node that claimed it."),
    resultDir: Type.String({ examples: [`/srv/blanket/results/${exampleId}`] }),
    typeDigest: Type.String({ description: "SHA-256 of the type file that ran.", examples: [""] }),
    timeout: Type.Number({ description: "Seconds; 0 is none.", examples: [3600] }),
    priority: Type.Integer({ description: "Higher runs first." }),
    key: Type.Union([Type.String(), Type.Null()], {
      description: "Its idempotency key.",
      examples: [exampleKey],
    }),
    onLost: OnLostChoice,
    attempt: Type.Integer({ description: "Attempts so far." }),
    attempts: Type.Array(Attempt, { examples: [[]] }),
    exitCode: maybeInteger("Of the last attempt, where it exited by itself."),
    signal: maybeText("Of the last attempt, where a signal ended it."),
    files: Type.Array(File, { description: "Uploaded files.", examples: [[]] }),
    voters: Type.Array(Type.String({ examples: ["rabbit"] }), {
      description: "Nodes that hold its register.",
    }),
    submittedBy: Type.String({ examples: ["local"] }),
    retryOf: maybeText("The task that this one retries by hand."),
    revision: Type.Integer({ description: "Counts edits, pauses and resumes; also its ETag." }),
    createdTs: UnixSeconds,
    createdAt: Rfc3339,
    startedTs: notYet,
    startedAt: maybeTime,
    finishedTs: notYet,
    finishedAt: maybeTime,
    lastUpdatedTs: UnixSeconds,
    lastUpdatedAt: Rfc3339,
    notBefore: maybeTime,
    expires: maybeTime,
  },
  { title: "Task" },
);
