import type { Client } from "../../client/client.ts";
import type { LogOptions } from "../../client/log.ts";
import { hasFailed, isFinal, statedReason } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { printJsonLines, printOutput, tailOnlyNotice } from "../actions/print-output.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { shortId } from "../present/short-id.ts";
import { taskDetail } from "../present/task-detail.ts";
import { reportFailure } from "../terminal/report-failure.ts";
import { say } from "../terminal/terminal.ts";
import { createUnstarted, isAboutMember } from "./absences.ts";
import { memberLabel } from "./failures.ts";
import { followRanks, withPrefix } from "./gang.ts";
import { leavesOf, placeOf, untilEnded, type Leaf } from "./members.ts";

export interface GroupLogOptions extends Pick<LogOptions, "stream" | "tail"> {
  /** If set, follows until the group ends or the signal aborts. */
  readonly following?: AbortSignal | undefined;
  readonly json?: boolean;
  /** Only the members of this step of a workflow run. */
  readonly step?: string | undefined;
  /** Only the members that failed. */
  readonly failed?: boolean | undefined;
}

const newline = 0x0a;

/**
 * Prints the output of each member in turn, in item order. Headers go to stderr, so that stdout is
 * only the output. A log that cannot be read is reported, and does not stop the others. The ranks
 * of a gang wait for each other, so they are followed all at once.
 */
export async function printGroupLogs(
  client: Client,
  group: TaskView,
  options: GroupLogOptions,
): Promise<void> {
  const { following } = options;
  const unstarted = createUnstarted();
  let isEmpty = true;
  async function print(leaf: Leaf): Promise<void> {
    const { startedAt, state } = leaf.task;
    if (startedAt === null && (following === undefined || isFinal(state))) unstarted.add(leaf);
    else await printLeaf(client, leaf, options);
  }
  for await (const leaf of selectedLeaves(client, group, options)) {
    isEmpty = false;
    if (following === undefined || !leaf.task.group) await print(leaf);
    else {
      await followRanks(client, leaf.task, following, (task) =>
        print({ task, path: [...leaf.path, ...placeOf(task)], isRank: true }),
      );
    }
  }
  if (!isFiltered(options)) {
    // A group ends a moment after its last member.
    unstarted.report("output", following ? await untilEnded(client, group.id, following) : group);
  } else if (isEmpty) say(harmless(await whyEmpty(client, group, options)));
  else unstarted.report("output");
}

async function printLeaf(client: Client, leaf: Leaf, options: GroupLogOptions): Promise<void> {
  const { following, json = false } = options;
  try {
    if (!json) say(header(leaf));
    const read = () => (json ? printAsJson : printMember)(client, leaf, options);
    await read().catch(async (error: unknown) => {
      const isAway = isAboutMember(error) && error.code === "NODE_AWAY";
      if (!isAway || following === undefined || isFinal(leaf.task.state)) throw error;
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

function isFiltered({ step, failed }: GroupLogOptions): boolean {
  return step !== undefined || failed === true;
}

async function* selectedLeaves(
  client: Client,
  group: TaskView,
  { following, step, failed }: GroupLogOptions,
): AsyncGenerator<Leaf> {
  if (step !== undefined) await checkStep(client, group, step);
  const keepsGangs = following !== undefined && failed !== true;
  for await (const leaf of leavesOf(client, group, { following, filter: { step }, keepsGangs })) {
    if (failed !== true) {
      yield leaf;
      continue;
    }
    const mustWait = following !== undefined && !isFinal(leaf.task.state);
    const task = mustWait ? await untilEnded(client, leaf.task.id, following) : leaf.task;
    if (hasFailed(task.state)) yield { ...leaf, task };
  }
}

/** @throws COMMAND_INVALID */
async function checkStep(client: Client, { id, group }: TaskView, step: string): Promise<void> {
  if (group?.kind !== "workflow") {
    throw invalidFlag("--step", step, `${shortId(id)} is an array; pass a workflow run`);
  }
  const names = (await client.steps(id)).map(({ name }) => name);
  if (names.includes(step)) return;
  throw invalidFlag(
    "--step",
    step,
    `${shortId(id)} has no such step; use one of ${names.join(", ")}`,
  );
}

async function whyEmpty(
  client: Client,
  { id }: TaskView,
  options: GroupLogOptions,
): Promise<string> {
  const steps = options.step === undefined ? [] : await client.steps(id);
  const step = steps.find(({ name }) => name === options.step);
  const what = options.failed === true ? "failed members" : "members";
  if (step === undefined) return `${shortId(id)} has no ${what}`;
  const reason = statedReason(step);
  return `the step ${step.name} has no ${what}; it is ${step.state}${reason ? `: ${reason}` : ""}`;
}

async function printMember(client: Client, leaf: Leaf, options: GroupLogOptions): Promise<void> {
  const { task } = leaf;
  const follow = options.following !== undefined;
  let isLineOpen = false;
  const items = client.readOutput(task.id, { ...logOptions(task, options), follow });
  for await (const item of leaf.isRank ? withPrefix(items, `[${task.index}] `) : items) {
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
