import type { TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { shortId } from "./short-id.ts";
import { taskDetail } from "./task-detail.ts";
import { ranFor, shortDuration } from "./times.ts";
import { harmless } from "./width.ts";

export function submittedSentence(task: TaskView, created: boolean, now: number): string {
  const id = shortId(task.id);
  if (!created) return `${id} already exists with this key and ${stateSentence(task, now)}`;
  return `${id} ${stateSentence(task, now)}`;
}

export function taskSentence(task: TaskView, now: number): string {
  return `${shortId(task.id)} ${stateSentence(task, now)}`;
}

/** A HELD task is not cancelled yet, so the message explains how to force it. */
export function cancelledSentence(task: TaskView, now: number): string {
  const sentence = taskSentence(task, now);
  if (task.state !== "HELD") return sentence;
  return `${sentence} (to give up on it now: blanket cancel --force ${shortId(task.id)})`;
}

/** Sanitized, because tasks and workers supply part of the text. */
function stateSentence(task: TaskView, now: number): string {
  return harmless(sentences[task.state](task, now));
}

type Sentence = (task: TaskView, now: number) => string;

const sentences: Readonly<Record<TaskState, Sentence>> = {
  SCHEDULED: (task, now) => taskDetail(task, now) || "is scheduled",
  BLOCKED: (task, now) => `is waiting for other tasks${because(task, now)}`,
  WAITING(task, now) {
    const why = because(task, now);
    return why === "" ? "is waiting" : `is waiting${why} (blanket why ${shortId(task.id)})`;
  },
  PAUSED: () => "is paused",
  HELD: (task, now) => `is held${because(task, now)}`,
  CLAIMED: (task) => `is starting${place(task)}`,
  RUNNING: (task, now) => `is running${place(task)}${because(task, now)}`,
  SUCCESS: ended("succeeded"),
  ERROR: ended("failed"),
  TIMEDOUT: ended("timed out"),
  STOPPED: ended("was stopped"),
  EXPIRED: ended("expired"),
  SKIPPED: ended("was skipped"),
  LOST: ended("is lost"),
};

function ended(verb: string): Sentence {
  return (task, now) => {
    const why = because(task, now);
    // A reason is more informative than "before it started".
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

/** `before` is the task as it was before the removal. */
export function removedSentence(before: TaskView, now: number): string {
  const id = shortId(before.id);
  if (before.state !== "RUNNING" || before.startedAt === null) return `${id} removed`;
  const ran = shortDuration(now - Date.parse(before.startedAt));
  return `${id} stopped on ${before.node ?? "its node"} after ${ran} and removed`;
}
