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
import { leavesOf, untilEnded, type Leaf } from "./members.ts";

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
      if (!json) say(header(leaf));
      const read = () => (json ? printAsJson : printMember)(client, leaf, options);
      await read().catch(async (error: unknown) => {
        const isAway = isAboutMember(error) && error.code === "NODE_AWAY";
        if (!isAway || following === undefined || isFinal(state)) throw error;
        // Its node is unreachable. It ends when that node returns, or after a rerun elsewhere.
        say(`waiting for ${shortId(leaf.task.id)}, whose node is unreachable`);
        await untilEnded(client, leaf.task.id, following);
        await read();
      });
    } catch (error) {
      if (following?.aborted === true || !isAboutMember(error)) throw error;
      process.exitCode = reportFailure(error);
    }
  }
  // A group ends a moment after its last member.
  unstarted.report("output", following ? await untilEnded(client, group.id, following) : group);
}

async function printMember(client: Client, leaf: Leaf, options: GroupLogOptions): Promise<void> {
  const { task } = leaf;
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
