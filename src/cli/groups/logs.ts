import type { Client } from "../../client/client.ts";
import { readAhead } from "../../client/files/read-ahead.ts";
import {
  type Selection,
  selectedLeaves,
  visitMembers,
  readMember,
} from "../../client/follow/follow.ts";
import { untilEnded, type Leaf } from "../../client/follow/members.ts";
import { bytesOf, inLines, outputOf, selectOutput } from "../../client/follow/pack-items.ts";
import type { LogOptions, LogItem, OutputItem } from "../../client/log.ts";
import { lossOfCut } from "../../core/log/loss.ts";
import type { ReadAnswer } from "../../core/peer/reads.ts";
import type { LogStream } from "../../core/task/results.ts";
import { isFinal, statedReason } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { printJsonLines, printOutput, tailOnlyNotice } from "../actions/print-output.ts";
import { shortId } from "../present/short-id.ts";
import { taskDetail } from "../present/task-detail.ts";
import { reportFailure } from "../terminal/report-failure.ts";
import { say } from "../terminal/terminal.ts";
import { createUnstarted } from "./absences.ts";
import { memberLabel } from "./failures.ts";
import { withPrefix } from "./gang.ts";

export interface GroupLogOptions extends Pick<LogOptions, "stream" | "tail">, Selection {
  readonly json?: boolean;
}

/** A member, with its log if that has arrived with those of others. */
type Member = Leaf & { readonly answer?: ReadAnswer | undefined };

/** An event of such a log, unless it was read as lines. */
type SentOutput =
  | Exclude<OutputItem, { kind: "bytes" }>
  | { readonly kind: "bytes"; readonly stream: LogStream; readonly data: string };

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
  const { following } = options;
  const unstarted = createUnstarted();
  let isEmpty = true;
  const visitAll = following === undefined ? visitWithLogs : visitMembers;
  await visitAll(client, group, options, async (leaf) => {
    isEmpty = false;
    const { startedAt, state } = leaf.task;
    if (startedAt === null && (following === undefined || isFinal(state))) unstarted.add(leaf);
    else await printLeaf(client, leaf, options);
  });
  if (!isFiltered(options)) {
    // A group ends a moment after its last member.
    unstarted.report("output", following ? await untilEnded(client, group.id, following) : group);
  } else if (isEmpty) say(harmless(await whyEmpty(client, group, options)));
  else unstarted.report("output");
}

async function visitWithLogs(
  client: Client,
  group: TaskView,
  options: GroupLogOptions,
  visit: (member: Member) => Promise<void>,
): Promise<void> {
  const { stream, tail, json } = options;
  const members = readAhead(client, selectedLeaves(client, group, options), {
    route: "POST /results/logs",
    options: { stream, tail, lines: json },
    readsOf: ({ task, item, output }) =>
      task.startedAt === null || output ? [] : [{ id: task.id, item: item?.index }],
  });
  for await (const [leaf, [answer]] of members) await visit({ ...leaf, answer });
}

async function printLeaf(client: Client, leaf: Member, options: GroupLogOptions): Promise<void> {
  const { following, json = false } = options;
  if (!json) say(header(leaf));
  if (leaf.answer?.isTailOnly) tailOnlyNotice(leaf.task.id)();
  const read = () => (json ? printAsJson : printMember)(client, leaf, options);
  const onAway = () => say(`waiting for ${shortId(leaf.task.id)}, whose node is unreachable`);
  const failure = await readMember(client, leaf.task, following, read, onAway);
  if (failure !== undefined) process.exitCode = reportFailure(failure);
}

function isFiltered({ step, failed }: GroupLogOptions): boolean {
  return step !== undefined || failed === true;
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

async function printMember(client: Client, leaf: Member, options: GroupLogOptions): Promise<void> {
  const { task } = leaf;
  const follow = options.following !== undefined;
  let isLineOpen = false;
  const sent = leaf.answer?.events as readonly SentOutput[] | undefined;
  const items = sent
    ? decoded(sent)
    : outputOf(client, leaf, { ...logOptions(leaf, options), follow });
  for await (const item of leaf.isRank ? withPrefix(items, `[${task.index}] `) : items) {
    await printOutput(item, options.stream);
    if (item.kind === "bytes" && item.bytes.length > 0) isLineOpen = item.bytes.at(-1) !== newline;
  }
  // The next header starts a line, without a change to piped output.
  if (isLineOpen && process.stdout.isTTY) say("");
}

async function* decoded(events: readonly SentOutput[]): AsyncGenerator<OutputItem> {
  for (const event of events) {
    if (event.kind !== "bytes") yield event;
    else yield { kind: "bytes", stream: event.stream, bytes: Buffer.from(event.data, "base64") };
  }
}

async function* itemLines(leaf: Leaf, options: GroupLogOptions): AsyncGenerator<LogItem> {
  for (const line of inLines(selectOutput((await leaf.output?.()) ?? [], options))) {
    const text = Buffer.from(bytesOf(line))
      .toString()
      .replace(/\r?\n$/, "");
    const loss = line.kind === "cut" && { loss: lossOfCut(line) };
    yield { kind: "line", stream: line.stream, text, ...loss };
  }
}

function header({ task, path, columns }: Leaf): string {
  const isFailure = isFinal(task.state) && task.state !== "SUCCESS";
  const end = isFailure ? `, ${harmless(taskDetail(task, Date.now())) || task.state}` : "";
  return `==> ${memberLabel(task, path, columns)}: ${shortId(task.id)}${end} <==`;
}

function printAsJson(client: Client, leaf: Member, options: GroupLogOptions): Promise<void> {
  const { id, step, index, item } = leaf.task;
  const read = options.following === undefined ? client.logLines : client.followLog;
  const lines =
    (leaf.answer?.events as readonly LogItem[] | undefined) ??
    (leaf.output ? itemLines(leaf, options) : read(id, logOptions(leaf, options)));
  return printJsonLines(lines, { id, step, index, item });
}

function logOptions(
  { task: { id }, item }: Leaf,
  { stream, tail, following }: GroupLogOptions,
): LogOptions {
  return { stream, tail, item: item?.index, signal: following, onTailOnly: tailOnlyNotice(id) };
}
