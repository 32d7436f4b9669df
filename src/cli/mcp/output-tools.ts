import { stripVTControlCharacters } from "node:util";

import type { OutputItem } from "../../client/log.ts";
import type { LogChoice } from "../../contract/rest/log-position.ts";
import { limits } from "../../core/limits.ts";
import { logLossText } from "../../core/log/loss.ts";
import type { LogMatch } from "../../core/log/search.ts";
import { refusePrivate } from "../actions/task-ids.ts";
import { gapText, matchText, searchLogs, tasksIn } from "../search/search-logs.ts";
import {
  choose,
  firstLines,
  inputOf,
  itemIndex,
  refuse,
  room,
  taskId,
  text,
  type Tool,
  whole,
} from "./tool.ts";

export interface OfAttempt {
  readonly id: string;
  readonly index?: string;
  readonly attempt?: number;
}

export const ofAttempt = {
  id: taskId,
  index: itemIndex,
  attempt: whole("From 1. Default: the latest."),
};

export const logs: Tool<OfAttempt & { stream?: LogChoice; lines?: number; grep?: string }> = {
  name: "logs",
  description: "Read the last lines of a task's output, or search the output of a task or a group.",
  annotations: { readOnlyHint: true },
  inputSchema: inputOf(
    {
      ...ofAttempt,
      stream: { ...text("Default: both."), enum: ["stdout", "stderr", "both"] },
      lines: whole("The most lines to return. Default: 100.", 1_000),
      grep: text("Return the first lines that contain this literal, case-sensitive text."),
    },
    "id",
  ),
  async run({ client, signal }, { id, index, attempt, stream = "both", lines = 100, grep }) {
    const { task, item } = await choose(client, await client.task(id), index);
    const options = { stream, attempt, item, signal };
    async function* matches(wanted: string) {
      for await (const found of searchLogs(client, tasksIn(client, task, options), wanted, options))
        yield found.kind === "match"
          ? matchText({ ...found, text: matchingFrame(found, wanted) })
          : `[${found.text}]`;
    }
    if (grep !== undefined) return firstLines(matches(grep), () => "narrow the search", lines);
    refusePrivate(task);
    if (task.group)
      refuse(`${task.id} is a group; pass grep, or call list with group for its members.`);
    // One more line shows whether anything came before.
    const output = client.readOutput(task.id, { ...options, tail: lines + 1, follow: false });
    return (await lastLines(output, lines)) || `[no output; the task is ${task.state}]`;
  },
};

/** A progress bar redraws its line after each carriage return. */
function lastFrame(line: string): string {
  if (!line.includes("\r")) return line;
  const frame = line.split(/[\r\n]/).findLast((one) => stripVTControlCharacters(one) !== "");
  return (frame ?? "") + (line.endsWith("\n") ? "\n" : "");
}

function matchingFrame(match: LogMatch, wanted: string): string {
  const frames = match.text.split("\r").filter((frame) => frame.includes(wanted));
  // An excerpt surrounds the first match, and may end inside a later frame.
  return frames.at(match.isExcerpt ? 0 : -1) ?? match.text;
}

/** The last lines, in the order of their last writes. The other stream does not break a line. */
async function readLines(output: AsyncIterable<OutputItem>, count: number): Promise<string[]> {
  const decoders = { stdout: new TextDecoder(), stderr: new TextDecoder() };
  const open = { stdout: { text: "" }, stderr: { text: "" } };
  let lines: { text: string }[] = [];
  for await (const item of output) {
    if (item.kind === "end") {
      for (const loss of item.losses ?? []) lines.push({ text: `[cut: ${logLossText(loss)}]\n` });
      continue;
    }
    const written =
      item.kind === "cut"
        ? `\n[cut: ${gapText(item)}]\n`
        : decoders[item.stream].decode(item.bytes, { stream: true });
    lines = lines.filter((line) => line !== open[item.stream]).slice(-count);
    for (const piece of written.split(/(?<=\n)/)) {
      const line = open[item.stream];
      // More than a result has room for, so that the caller notices the cut.
      line.text = (line.text + piece).slice(-limits.toolResultCharactersMax);
      lines.push(line);
      if (piece.endsWith("\n")) open[item.stream] = { text: "" };
    }
  }
  return lines.slice(-count).map((line) => line.text);
}

async function lastLines(output: AsyncIterable<OutputItem>, count: number): Promise<string> {
  const lines = (await readLines(output, count + 1)).map(lastFrame);
  // The node counts the unfinished last line of each stream as a line.
  const shown = lines
    .slice(-count)
    .map((line, index, all) =>
      line.endsWith("\n") || index === all.length - 1 ? line : `${line}\n`,
    )
    .join("");
  if (lines.length <= count && shown.length <= room) return shown;
  return `[cut: earlier output is left out; pass grep, or read blanket.stdout.log or blanket.stderr.log with files]\n${shown.slice(-room).toWellFormed()}`;
}
