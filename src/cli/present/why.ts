import type { NodeWhy, Why } from "../../core/placement/explanation.ts";
import { sleepsAdvice } from "../../core/register/no-quorum.ts";
import { shellLine } from "../../core/shell-word.ts";
import { causeOf } from "../../core/task/cause-of.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { describePlace } from "../../present/owners.ts";
import { isAsleep } from "../../present/sleep.ts";
import { age } from "../../present/times.ts";
import { renderHolders } from "../pools/render.ts";
import { memoryHint } from "./failure-hint.ts";
import { renderKeptRoom } from "./kept-room.ts";
import { describeNotification } from "./notifications.ts";
import { taskSentence } from "./sentence.ts";
import { shortId } from "./short-id.ts";
import { renderRows, type Screen } from "./table.ts";

/**
 * A summary line, then one line per node. `group` is the group to retry if the task is a member.
 */
export function renderWhy(
  why: Why,
  screen: Screen & { readonly now: number },
  group = why.task.parent,
): string {
  const { task, summary, nodes, tagsToRun } = why;
  const isWaiting = task.state === "WAITING" && summary !== "";
  const sentence = firstLine(why, screen.now);
  const rows = nodes.map((node) => [
    `  ${node.node}`,
    stateText(node, screen.now),
    node.reason || "can run it",
  ]);
  const isStuck = isWaiting && nodes.length > 0 && nodes.every(({ reason }) => reason !== "");
  const place = why.queue ? `${harmless(describePlace(why.queue))}\n` : "";
  const willStart = isStuck && causeOf(task) !== "held-by-submitters";
  const promise = willStart ? "The task will start as soon as a node can run it.\n" : "";
  const hope = place + (renderKeptRoom(why, screen) || promise);
  const advice = tagsToRun === null ? "" : `${adviceFor(task.id, tagsToRun)}\n`;
  const waysOut = firstRemedy(task, nodes) + waysOutOf(task, group);
  return `${harmless(sentence)}\n${why.holders ? renderHolders(why.holders, screen) + place : renderRows(rows, screen) + hope}${advice}${waysOut}${moreMemory(task)}${cleanupLines(task)}${undelivered(task)}`;
}

function firstLine({ task, summary }: Why, now: number): string {
  if (summary === "") return taskSentence(task, now);
  const subject = `${shortId(task.id)} ${task.type}`;
  const isFetching = task.state === "CLAIMED" && task.reason === null;
  if (task.state === "WAITING" || isFetching) return `${subject} is waiting: ${summary}`;
  const isStuck = task.state === "RUNNING" && summary !== task.reason;
  return isStuck ? `${subject} is running, but ${summary}` : taskSentence(task, now);
}

/** A member that has a reason is paused with its group. */
export function ifPaused(task: TaskView): string {
  const { id, state, parent, reason } = task;
  if (causeOf(task) === "restored") return "To continue: blanket restore --resume\n";
  return state === "PAUSED" ? resumeHint(reason !== null && parent ? parent : id) : "";
}

const resumeHint = (id: string): string => `To continue: blanket resume ${shortId(id)}\n`;

function moreMemory(task: TaskView): string {
  const hint = memoryHint(task);
  return hint === undefined ? "" : `${hint}.\n`;
}

function cleanupLines({ cleanups }: TaskView): string {
  return cleanups
    .filter(({ state }) => state !== "SUCCESS")
    .map(({ attempt, id, state }) => {
      const rest = isFinal(state) ? `ended as ${state}: blanket logs` : `is ${state}: blanket why`;
      return `The cleanup of attempt ${attempt} ${rest} ${shortId(id)}\n`;
    })
    .join("");
}

function undelivered({ notifications }: TaskView): string {
  return notifications
    .filter(({ state, error }) => state !== "withheld" && error !== null)
    .map((message) => `Message about ${describeNotification(message)}\n`)
    .join("");
}

function adviceFor(id: string, tags: readonly string[]): string {
  const command = shellLine(["blanket", "edit", shortId(id), "--tags", tags.join(",")]);
  return `To change its tags: ${harmless(command)}`;
}

/** Comes before the ways out, which cannot be undone. */
function firstRemedy(task: TaskView, nodes: readonly NodeWhy[]): string {
  if (task.state !== "HELD") return "";
  const cause = causeOf(task);
  if (cause === "store-failed") return "First free some space on that disk, or repair it.\n";
  if (cause !== "node-unreachable" && cause !== "no-quorum") return "";
  const needed = cause === "no-quorum" ? task.voters : [task.node];
  const asleep = nodes.find((each) => isAsleep(each) && needed.includes(each.node));
  if (asleep) return `First wake ${harmless(asleep.node)}.\n`;
  if (cause === "node-unreachable") return "First try to start its node.\n";
  return `First start a voter that is off. The task continues once it has a quorum.\n${sleepsAdvice}\n`;
}

function waysOutOf(task: TaskView, group: string | null): string {
  if (causeOf(task) === "voters-removed")
    return "To continue without the removed nodes: blanket recover\n";
  if (task.state !== "HELD") return ifPaused(task);
  const id = shortId(task.id);
  if (group) {
    return `If the nodes will not return, give up on the member: blanket cancel --force ${id}
Once the group has ended, rerun it (it may run twice): blanket retry ${shortId(group)}
`;
  }
  const retry = `  blanket retry --force ${id}   submit the task again (it may run twice)\n`;
  return `If the nodes will not return, you can:
  blanket recover NODE...          continue all tasks without them
${task.interactive ? "" : retry}  blanket cancel --force ${id}  give up on the task
`;
}

function stateText({ state, sleeps, lastSeenAt }: NodeWhy, now: number): string {
  if (state === "alive") return state;
  if (sleeps) return `asleep ${age(lastSeenAt, now)}`;
  return `${state === "left" ? "left" : "unreachable"} ${age(lastSeenAt, now)}`;
}
