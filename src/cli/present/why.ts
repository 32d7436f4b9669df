import type { NodeWhy, Why } from "../../core/placement/explanation.ts";
import { shellLine } from "../flags/task-flags.ts";
import { taskSentence } from "./sentence.ts";
import { shortId } from "./short-id.ts";
import { renderRows, type Screen } from "./table.ts";
import { age } from "./times.ts";
import { harmless } from "./width.ts";

/** Why a task does not run: for all nodes in a sentence, then for each in a line. */
export function renderWhy(why: Why, screen: Screen & { readonly now: number }): string {
  const { task, summary, nodes, tagsToRun } = why;
  const isWaiting = task.state === "WAITING" && summary !== "";
  const sentence = isWaiting
    ? `${shortId(task.id)} ${task.type} waits: ${summary}`
    : taskSentence(task, screen.now);
  const rows = nodes.map((node) => [
    `  ${node.node}`,
    stateText(node, screen.now),
    node.reason || "can run it",
  ]);
  const isStuck = isWaiting && nodes.length > 0 && nodes.every(({ reason }) => reason !== "");
  const hope = isStuck ? "It starts by itself as soon as one of them can run it.\n" : "";
  const advice = tagsToRun === null ? "" : `${adviceFor(task.id, tagsToRun)}\n`;
  const waysOut = task.state === "HELD" ? waysOutOf(shortId(task.id)) : "";
  return `${harmless(sentence)}\n${renderRows(rows, screen)}${hope}${advice}${waysOut}`;
}

function adviceFor(id: string, tags: readonly string[]): string {
  const command = shellLine(["blanket", "edit", shortId(id), "--tags", tags.join(",")]);
  return `To change what it needs: ${harmless(command)}`;
}

function waysOutOf(id: string): string {
  return `If that is for good, you decide:
  blanket retry --force ${id}   submits it anew: it may then run twice
  blanket cancel --force ${id}  gives it up
`;
}

function stateText({ state, lastSeenAt }: NodeWhy, now: number): string {
  if (state === "alive") return state;
  return `${state === "left" ? "left" : "away"} ${age(lastSeenAt, now)}`;
}
