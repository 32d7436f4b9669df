import { setTimeout as delay } from "node:timers/promises";

import { limits } from "../../../src/core/limits.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import { liveNode, type LiveNode, withNode } from "../bench-node.ts";
import { withCluster } from "../cluster/with-cluster.ts";
import type { BenchContext, Figure, Row } from "../figure.ts";
import { type Answer, connect } from "../keep-alive.ts";
import { memoryMb } from "../process-facts.ts";
import { percentile } from "../statistics.ts";
import { noopBody, submitMany, untilSucceeded } from "../submit-many.ts";
import { prepareLoad } from "./open-loop.ts";

const slots = 2;
const overloadFactor = 10;
const none = { atMost: 0 };

export const overload: Figure = {
  id: "overload",
  title: "Overload: submissions at ten times capacity, 2 slots on each node",
  isOptIn: true,
  async measure(context) {
    const rows: Row[] = [];
    for (const size of [1, 3]) {
      for (const length of [1, limits.submissionsMax]) {
        const label = `${size === 1 ? "one node" : `${size} nodes`}, ${length === 1 ? "single tasks" : "arrays"}`;
        context.say(label);
        const measured = await withNodes(size, (nodes) => flood(context, nodes, length));
        rows.push(...measured.map((row) => ({ ...row, what: `${label}: ${row.what}` })));
      }
    }
    return rows;
  },
};

function withNodes<T>(size: number, act: (nodes: readonly LiveNode[]) => Promise<T>): Promise<T> {
  if (size === 1) return withNode(slots, (node) => act([node]));
  return withCluster(size, slots, (nodes) => act(nodes.map((n) => liveNode(n.url, n.process))));
}

interface Tally {
  readonly accepted: string[];
  refused: number;
  /** Answers that are neither a task nor a 429 or 503 with `Retry-After`. */
  wrong: number;
  fewVoters: number;
}

/** Submits to the first node, and reads from it. `length` is the number of tasks in a request. */
async function flood(
  { quick }: BenchContext,
  nodes: readonly LiveNode[],
  length: number,
): Promise<readonly Row[]> {
  const [first] = nodes as [LiveNode];
  const body = length === 1 ? noopBody : `[${Array<string>(length).fill(noopBody).join()}]`;
  const capacity = await (length === 1 ? completionRate(first) : acceptanceRate(first, body));
  const durationMs = quick ? 5_000 : 60_000;
  const submit = await prepareLoad(first.url, {
    method: "POST",
    path: "/task/",
    body,
    perSecond: (overloadFactor * capacity) / length,
    durationMs,
    connections: length === 1 ? 2 * limits.backlogSinglesMax : 256,
  });
  const reads = { method: "GET", path: "/task/?limit=50", perSecond: 20, connections: 100 };
  const read = await prepareLoad(first.url, { ...reads, durationMs });
  const tally: Tally = { accepted: [], refused: 0, wrong: 0, fewVoters: 0 };
  const answers: Answer[] = [];
  const readMs: number[] = [];
  const [sent, , rssMb] = await Promise.all([
    // Parsed afterwards, or this process would delay the reads that it times.
    submit((answer) => answers.push(answer)),
    read(({ status }, elapsedMs) => (status === 200 ? readMs.push(elapsedMs) : (tally.wrong += 1))),
    peakRssMb(nodes, durationMs),
  ]);
  for (const answer of answers) count(tally, answer, length, nodes.length);
  const offered = (sent * length * 1_000) / durationMs;
  return [
    { what: "capacity", value: capacity, unit: "/s" },
    { what: "offered / capacity", value: offered / capacity, unit: "×" },
    { what: "accepted", value: tally.accepted.length, unit: "" },
    { what: "refused with 429 or 503", value: tally.refused, unit: "" },
    { what: "other responses", value: tally.wrong, unit: "", budget: none },
    { what: "accepted but missing", value: await missing(nodes, tally), unit: "", budget: none },
    { what: "accepted with too few voters", value: tally.fewVoters, unit: "", budget: none },
    { what: "list of 50, p99", value: percentile(readMs, 99), unit: "ms", budget: { atMost: 200 } },
    { what: "peak RSS of a daemon", value: rssMb, unit: "MB" },
  ];
}

/** Tasks a second, from submission to end. */
async function completionRate(node: LiveNode): Promise<number> {
  const [start, tasks] = [performance.now(), 1_000];
  await submitMany(node, tasks, 16);
  await untilSucceeded(node, tasks);
  return (tasks * 1_000) / (performance.now() - start);
}

/** Tasks a second that the node accepts in arrays. That is many more than it runs. */
async function acceptanceRate({ url }: LiveNode, body: string): Promise<number> {
  const connection = connect(url);
  await connection.ask("POST", "/task/", body);
  const [start, arrays] = [performance.now(), 3];
  for (let sent = 0; sent < arrays; sent += 1) await connection.ask("POST", "/task/", body);
  connection.close();
  return (arrays * limits.submissionsMax * 1_000) / (performance.now() - start);
}

function count(tally: Tally, { status, head, body }: Answer, length: number, size: number): void {
  if (isRefusal(status) && /^retry-after: \d+/im.test(head)) return void (tally.refused += length);
  if (status >= 300) return void (tally.wrong += length);
  const parsed: unknown = JSON.parse(body.toString());
  const items = (length === 1 ? [{ status, task: parsed }] : parsed) as readonly {
    readonly status: number;
    readonly task?: TaskView;
  }[];
  for (const { task, ...item } of items) {
    if (task === undefined) tally[isRefusal(item.status) ? "refused" : "wrong"] += 1;
    else tally.accepted.push(task.id);
    if (task !== undefined && size >= 3 && task.voters.length < 3) tally.fewVoters += 1;
  }
}

function isRefusal(status: number): boolean {
  return status === 429 || status === 503;
}

async function peakRssMb(nodes: readonly LiveNode[], durationMs: number): Promise<number> {
  let peak = 0;
  for (const end = performance.now() + durationMs; performance.now() < end; await delay(1_000)) {
    peak = Math.max(peak, ...nodes.map(({ pid }) => memoryMb(pid).rss));
  }
  return peak;
}

/** Accepted tasks that the last node does not list. In a cluster, it received none directly. */
async function missing(nodes: readonly LiveNode[], { accepted }: Tally): Promise<number> {
  const ids = new Set(accepted);
  const connection = connect(nodes.at(-1)?.url ?? "");
  const limit = limits.listPage;
  // Tasks that are still being replicated shift the pages.
  for (let rounds = 0; rounds < 10 && ids.size > 0; rounds += 1) {
    if (rounds > 0) await delay(3_000);
    for (let offset = 0, length: number = limit; length === limit; offset += limit) {
      const page = await connection.ask("GET", `/task/?limit=${limit}&offset=${offset}`);
      const tasks = JSON.parse(page.toString()) as readonly TaskView[];
      for (const { id } of tasks) ids.delete(id);
      ({ length } = tasks);
    }
  }
  connection.close();
  return ids.size;
}
