import { formatDuration } from "../../core/duration.ts";
import { withoutCounts } from "../../core/group/counts.ts";
import { describeStatus } from "../../core/group/status.ts";
import { causeOf } from "../../core/task/cause-of.ts";
import type { GroupView } from "../../core/task/group-view.ts";
import { isFinal, type TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { counted, countText } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { age, ranFor, shortDuration } from "../../present/times.ts";
import { shortId } from "./short-id.ts";
import { countsText, taskDetail } from "./task-detail.ts";

export function submittedSentence(task: TaskView, created: boolean, now: number): string {
  const id = shortId(task.id);
  const earlier = `was submitted with this key ${age(task.createdAt, now)} ago, and `;
  return `${id} ${created ? "" : earlier}${stateSentence(task, now)}`;
}

export function taskSentence(task: TaskView, now: number): string {
  return `${shortId(task.id)} ${stateSentence(task, now)}`;
}

/** A HELD task or an open group is not cancelled yet, so the message explains how to force it. */
export function cancelledSentence(task: TaskView, now: number): string {
  if (task.job && (task.state === "CLAIMED" || task.state === "RUNNING")) {
    const cause = task.job.status || "its driver has not stopped the job yet";
    return harmless(`${shortId(task.id)} has not ended, so the cancel is pending: ${cause}`);
  }
  // The user may have taken this id from the row of one item.
  if (task.pack && task.state === "STOPPED")
    return `${taskSentence(task, now)}, with all unfinished items of its pack; a retry of its group runs them`;
  const isPending = Boolean(task.group) && !isFinal(task.state);
  if (!isPending && task.state !== "HELD") return taskSentence(task, now);
  const why = harmless(whyNotCancelled(task, now));
  const sentence = isPending
    ? `${shortId(task.id)} has not ended, so the cancel is pending: ${why}`
    : taskSentence(task, now);
  return `${sentence} (to give up on it now: blanket cancel --force ${shortId(task.id)})`;
}

function whyNotCancelled(task: TaskView, now: number): string {
  const { group } = task;
  const status = group?.status;
  if (!group || status?.stopping !== "cancelled") return taskDetail(task, now);
  return describeStatus(group, { ...status, stopping: null });
}

export function teardownSentence(task: TaskView, now: number): string {
  if (!task.group || isFinal(task.state) || task.state === "HELD")
    return cancelledSentence(task, now);
  const id = shortId(task.id);
  return `${id} is stopping, and ends after any \`always\` steps have run (blanket wait ${id})`;
}

/** Sanitized, because tasks and workers supply part of the text. */
function stateSentence(task: TaskView, now: number): string {
  const { group } = task;
  return harmless(group ? groupSentence(task, group, now) : sentences[task.state](task, now));
}

/** Such as `200 members` or `3 steps`. */
export function sizeText({ kind, total }: GroupView): string {
  return counted(total, kind === "array" ? "member" : "step");
}

/** Such as `200 members: 190 succeeded, 10 failed`. */
function totalText(group: GroupView): string {
  return group.waiting === group.total
    ? sizeText(group)
    : `${sizeText(group)}: ${countsText(group)}`;
}

/** In the other states, a group has not started or is stuck, and its reason says why. */
const groupVerbs: Readonly<Partial<Record<TaskState, string>>> = {
  WAITING: "is waiting",
  RUNNING: "is running",
  PAUSED: "is paused",
  SUCCESS: "succeeded",
  ERROR: "failed",
  STOPPED: "was stopped",
};

const sinceFirstStart = "since its first start";

/** A group keeps its start time, so its duration includes the time before each retry. */
function isRetriedGroup({ group, attempt }: TaskView): boolean {
  return Boolean(group) && attempt > 0;
}

function groupSentence(task: TaskView, group: GroupView, now: number): string {
  const { state, startedAt, finishedAt } = task;
  const verb = groupVerbs[state];
  if (verb === undefined) return `(${sizeText(group)}) ${sentences[state](task, now)}`;
  const hasRun = startedAt !== null && finishedAt !== null && group.total > 0;
  const took = hasRun && formatDuration(Date.parse(finishedAt) - Date.parse(startedAt));
  const time = took ? (isRetriedGroup(task) ? `; ${took} ${sinceFirstStart}` : ` in ${took}`) : "";
  const problem = state === "ERROR" || state === "SUCCESS" ? withoutCounts(task.reason, group) : "";
  const why = state === "WAITING" ? whyWaiting(task, group) : problem;
  return `${verb} (${totalText(group)}${time})${why === "" ? "" : `: ${why}`}`;
}

/** Such as a full `max_runs`. A member's obstacle is left to `why`, except in a gang. */
function whyWaiting({ reason }: TaskView, group: GroupView): string {
  const { status = null } = group;
  if (status === null || status.stopping !== null) return reason ?? "";
  return group.gang ? (status.obstacle ?? "") : "";
}

type Sentence = (task: TaskView, now: number) => string;

const sentences: Readonly<Record<TaskState, Sentence>> = {
  SCHEDULED: (task, now) => taskDetail(task, now) || "is scheduled",
  BLOCKED: ({ reason }) => `is ${reason ?? "waiting for other tasks"}`,
  WAITING(task, now) {
    const why = because(task, now);
    // A reason may end with a hint of its own.
    if (why === "" || /\(blanket [^()]+\)$/.test(why)) return `is waiting${why}`;
    return `is waiting${why} (blanket why ${shortId(task.id)})`;
  },
  PAUSED: (task) => (causeOf(task) === "restored" ? `is paused: ${task.reason}` : "is paused"),
  HELD: (task, now) => `is held${because(task, now)}`,
  CLAIMED: (task, now) => `is starting${place(task)}${task.job?.status ? because(task, now) : ""}`,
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
  if (task.startedAt === null) return " before it started";
  const took = ranFor(task, now);
  return isRetriedGroup(task) ? ` (${took} ${sinceFirstStart})` : ` after ${took}`;
}

/** `before` is the task as it was before the removal. */
export function removedSentence(before: TaskView, now: number): string {
  const id = shortId(before.id);
  if (before.group) {
    const { running } = before.group;
    const stopped =
      running === 0 ? "" : `, after stopping ${countText(running)} that had not ended`;
    return `${id} removed with its ${sizeText(before.group)}${stopped}`;
  }
  if (before.state !== "RUNNING" || before.startedAt === null) return `${id} removed`;
  const ran = shortDuration(now - Date.parse(before.startedAt));
  return `${id} stopped on ${before.node ?? "its node"} after ${ran} and removed`;
}
