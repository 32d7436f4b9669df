import type { Client } from "../../client/client.ts";
import type { LogOptions } from "../../client/log.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { printJsonLines, printOutput, tailOnlyNotice } from "../actions/print-output.ts";
import { shortId } from "../present/short-id.ts";
import { taskDetail } from "../present/task-detail.ts";
import { harmless } from "../present/width.ts";
import { reportFailure } from "../terminal/report-failure.ts";
import { say } from "../terminal/terminal.ts";
import { createUnstarted, isAboutMember } from "./absences.ts";
import { memberLabel } from "./failures.ts";
import { leavesOf, type Leaf } from "./members.ts";

export interface GroupLogOptions extends Pick<LogOptions, "stream" | "tail"> {
  /** If set, follows until the group ends or the signal aborts. */
  readonly following?: AbortSignal | undefined;
  readonly json?: boolean;
}

const newline = 0x0a;

/**
 * Prints the output of each member in turn, in item order. Headers go to stderr, so that stdout is
 * only the output. A log that cannot be read is reported, and does not stop the others.
 */
export async function printGroupLogs(
  client: Client,
  group: TaskView,
  options: GroupLogOptions,
): Promise<void> {
  const { following, json = false } = options;
  const unstarted = createUnstarted();
  for await (const leaf of leavesOf(client, group, { following })) {
    const { startedAt, state } = leaf.task;
    if (startedAt === null && (following === undefined || isFinal(state))) {
      unstarted.add(leaf);
      continue;
    }
    try {
      await (json ? printAsJson : printMember)(client, leaf, options);
    } catch (error) {
      if (following?.aborted === true || !isAboutMember(error)) throw error;
      process.exitCode = reportFailure(error);
    }
  }
  unstarted.report("output", following === undefined ? group : await client.task(group.id));
}

async function printMember(client: Client, leaf: Leaf, options: GroupLogOptions): Promise<void> {
  const { task } = leaf;
  say(header(leaf));
  const follow = options.following !== undefined;
  let isLineOpen = false;
  for await (const item of client.readOutput(task.id, { ...logOptions(task, options), follow })) {
    await printOutput(item, options.stream);
    if (item.kind === "bytes" && item.bytes.length > 0) isLineOpen = item.bytes.at(-1) !== newline;
  }
  // The next header starts a line, without a change to piped output.
  if (isLineOpen && process.stdout.isTTY) say("");
}

function header({ task, path }: Leaf): string {
  const isFailure = isFinal(task.state) && task.state !== "SUCCESS";
  const end = isFailure ? `, ${harmless(taskDetail(task, Date.now())) || task.state}` : "";
  return `==> ${memberLabel(task, path)}: ${shortId(task.id)}${end} <==`;
}

function printAsJson(client: Client, { task }: Leaf, options: GroupLogOptions): Promise<void> {
  const { id, step, index, item } = task;
  const read = options.following === undefined ? client.logLines : client.followLog;
  return printJsonLines(read(id, logOptions(task, options)), { id, step, index, item });
}

function logOptions({ id }: TaskView, { stream, tail, following }: GroupLogOptions): LogOptions {
  return { stream, tail, signal: following, onTailOnly: tailOnlyNotice(id) };
}
