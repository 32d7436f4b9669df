import type { TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { shortId } from "./short-id.ts";
import { taskDetail } from "./task-detail.ts";
import { ranFor, shortDuration } from "./times.ts";
import { harmless } from "./width.ts";

/** What became of a task that was just handed in. */
export function submittedSentence(task: TaskView, created: boolean, now: number): string {
  const id = shortId(task.id);
  if (!created) return `${id} was there already under this key: ${stateSentence(task, now)}`;
  return `${id} ${stateSentence(task, now)}`;
}

/** A task and how it stands. */
export function taskSentence(task: TaskView, now: number): string {
  return `${shortId(task.id)} ${stateSentence(task, now)}`;
}

/** What a cancel did: a task whose node is away is there still. */
export function cancelledSentence(task: TaskView, now: number): string {
  const sentence = taskSentence(task, now);
  if (task.state !== "HELD") return sentence;
  return `${sentence} (blanket cancel --force ${shortId(task.id)} gives it up now)`;
}

/** Tasks and their workers say a part of it. */
function stateSentence(task: TaskView, now: number): string {
  return harmless(sentences[task.state](task, now));
}

type Sentence = (task: TaskView, now: number) => string;

const sentences: Readonly<Record<TaskState, Sentence>> = {
  SCHEDULED: (task, now) => taskDetail(task, now) || "waits for its time",
  BLOCKED: (task, now) => `waits for other tasks${because(task, now)}`,
  WAITING(task, now) {
    const why = because(task, now);
    return why === "" ? "waits" : `waits${why} (blanket why ${shortId(task.id)})`;
  },
  PAUSED: () => "is paused",
  HELD: (task, now) => `is held${because(task, now)}`,
  CLAIMED: (task) => `starts${place(task)}`,
  RUNNING: (task, now) => `runs${place(task)}${because(task, now)}`,
  SUCCESS: ended("succeeded"),
  ERROR: ended("failed"),
  TIMEDOUT: ended("timed out"),
  STOPPED: ended("stopped"),
  EXPIRED: ended("expired"),
  SKIPPED: ended("was skipped"),
  LOST: ended("is lost"),
};

function ended(verb: string): Sentence {
  return (task, now) => {
    const why = because(task, now);
    // A reason says it better why nothing started.
    const when = task.startedAt === null && why !== "" ? "" : after(task, now);
    return `${verb}${place(task)}${when}${why}`;
  };
}

function place({ node }: TaskView): string {
  return node === null ? "" : ` on ${node}`;
}

function because(task: TaskView, now: number): string {
  const detail = taskDetail(task, now);
  return detail === "" ? "" : `: ${detail}`;
}

function after(task: TaskView, now: number): string {
  return task.startedAt === null ? " before it started" : ` after ${ranFor(task, now)}`;
}

/** What a removal did; `before` is the task as it was. */
export function removedSentence(before: TaskView, now: number): string {
  const id = shortId(before.id);
  if (before.state !== "RUNNING" || before.startedAt === null) return `${id} removed`;
  const ran = shortDuration(now - Date.parse(before.startedAt));
  return `${id} stopped on ${before.node ?? "its node"} after ${ran} and removed`;
}
