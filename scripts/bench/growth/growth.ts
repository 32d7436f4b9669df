import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { type BenchNode, inDirectory, noopType, startNode } from "../bench-node.ts";
import { run, timed } from "../command.ts";
import type { BenchContext, Budget, Figure, Row } from "../figure.ts";
import { connect } from "../keep-alive.ts";
import { blanketEach } from "../latency.ts";
import { memoryMb } from "../process-facts.ts";
import { seedFinished } from "../seed.ts";
import { median, percentile } from "../statistics.ts";
import { submitMany, untilSucceeded } from "../submit-many.ts";
import { type Curve, type Measure, measures, plot, type Point } from "./plot.ts";

/** How one node's speed and size change with the number of its tasks. */
export const growth: Figure = {
  id: "growth",
  title: "Growth: one node with 2 slots and many ended or waiting tasks",
  async measure(context) {
    const ended = await inDirectory((directory) => endedCurve(directory, context));
    const waiting = await inDirectory((directory) => waitingCurve(directory, context));
    const file = new URL("../../../docs/images/growth.svg", import.meta.url);
    if (context.plot === true) writeFileSync(file, plot([ended, waiting]));
    return [...rowsOf(ended, budgets), ...rowsOf(waiting, {})];
  },
};

const budgets = { startS: { atMost: 5 }, rssMb: { atMost: 500 }, listMs: { atMost: 20 } };
const listTasks = 1_000;

async function endedCurve(directory: string, { quick, sizes, say }: BenchContext): Promise<Curve> {
  await using(directory, 2, (node) => blanketEach(node, 1));
  const points: Point[] = [];
  let seeded = 0;
  for (const tasks of sizes ?? (quick ? [2_000, 5_000] : [10_000, 100_000, 1_000_000])) {
    await seedFinished(join(directory, "data", "store"), tasks - seeded, seeded);
    seeded = tasks;
    const rebuildS = await using(directory, 0, async ({ startedInMs }) => startedInMs / 1_000);
    const point = await using(directory, 2, async (node) => {
      const known = await node.count("SUCCESS");
      if (known <= tasks) throw new Error(`The node has only ${known} ended tasks.`);
      const speed = await speedOf(node, quick ? 200 : 3_000);
      const listMs = await listP99(node, tasks, quick);
      return {
        tasks,
        ...speed,
        listMs,
        rebuildS,
        ...(await sizeOf(node)),
        startS: node.startedInMs / 1_000,
      };
    });
    say(JSON.stringify(point));
    points.push(point);
  }
  return { name: "ended", points };
}

/** The backlog builds up without slots. Throughput is the rate at which two slots drain it. */
async function waitingCurve(
  directory: string,
  { quick, sizes, say }: BenchContext,
): Promise<Curve> {
  const points: Point[] = [];
  const all = sizes ?? (quick ? [1_000, 2_000] : [10_000, 50_000, 200_000]);
  for (const tasks of all.filter((size) => size <= 200_000)) {
    const filled = await using(directory, 0, async (node) => {
      await submitLists(node, tasks - (await node.count("WAITING")));
      return { listMs: await listP99(node, tasks, quick), ...(await sizeOf(node)) };
    });
    const point = await using(directory, 2, async (node) => {
      const count = quick ? 200 : 3_000;
      await untilSucceeded(node, (await node.count("SUCCESS")) + count / 4);
      const goal = (await node.count("SUCCESS")) + count;
      const rate = (count * 1_000) / (await timed(() => untilSucceeded(node, goal)));
      const rssMb = Math.max(filled.rssMb, memoryMb(node.pid).rss);
      return { tasks, ...filled, rate, rssMb, startS: node.startedInMs / 1_000 };
    });
    say(JSON.stringify(point));
    points.push(point);
  }
  return { name: "waiting", points };
}

export async function using<T>(
  directory: string,
  slots: number,
  act: (node: BenchNode) => Promise<T>,
): Promise<T> {
  const node = await startNode(directory, slots);
  try {
    return await act(node);
  } finally {
    await node.stop();
  }
}

async function submitLists(node: BenchNode, count: number): Promise<void> {
  const connection = connect(node.url);
  for (let left = count; left > 0; left -= listTasks) {
    const list = Array.from({ length: Math.min(left, listTasks) }, () => ({ type: noopType }));
    await connection.ask("POST", "/task/", JSON.stringify(list));
  }
  connection.close();
}

async function speedOf(node: BenchNode, count: number) {
  async function runAll(): Promise<void> {
    const goal = (await node.count("SUCCESS")) + count;
    await submitMany(node, count, 8);
    await untilSucceeded(node, goal);
  }
  await runAll();
  const rate = (count * 1_000) / (await timed(runAll));
  return { rate, latencyMs: median(await blanketEach(node, count / 20)) };
}

/** Pages of 50 at either end and at offsets all over the list, by state, and the total count. */
export async function listP99(node: BenchNode, tasks: number, quick: boolean): Promise<number> {
  const connection = connect(node.url);
  const rounds = quick ? 20 : 200;
  const times: number[] = [];
  for (let round = 0; round < rounds; round += 1) {
    const offset = `offset=${Math.floor((tasks * round) / rounds)}`;
    for (const query of ["", "reverseSort=true", offset, "states=WAITING", "count=true"]) {
      times.push(await timed(() => connection.ask("GET", `/task/?limit=50&${query}`)));
    }
  }
  connection.close();
  return percentile(times, 99);
}

async function sizeOf({ pid, directory }: BenchNode) {
  const kilobytes = Number.parseInt(await run("du", ["-sk", join(directory, "data", "store")]), 10);
  return { rssMb: memoryMb(pid).rss, diskMb: kilobytes / 1_024 };
}

function rowsOf({ name, points }: Curve, limits: Partial<Record<Measure, Budget>>): readonly Row[] {
  return measures.flatMap(({ key, title, unit }) =>
    points.flatMap(({ tasks, [key]: value }) => {
      const what = `${title}, ${tasks.toLocaleString("en")} ${name}`;
      return value === undefined
        ? []
        : { what, value, unit, ...(limits[key] && { budget: limits[key] }) };
    }),
  );
}
