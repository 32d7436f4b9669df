import { setTimeout as delay } from "node:timers/promises";

import type { ScheduleView } from "../../src/core/schedule/view.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import { noopType, withNode } from "./bench-node.ts";
import { withCluster } from "./cluster/with-cluster.ts";
import type { BenchContext, Figure, Row } from "./figure.ts";
import { connect } from "./keep-alive.ts";
import { cpuMs, memoryMb } from "./process-facts.ts";
import { median, percentile } from "./statistics.ts";

const slots = 8;
const periodMs = 5_000;
/** dkron's p99 with 1,000 schedules every 5 s, on the machine of docs/performance.md. */
const dkronMs = 2_900;

export const schedules: Figure = {
  id: "schedules",
  title: "Schedules: the time from a tick to the start of its command",
  async measure(context) {
    const { quick } = context;
    const many = quick ? 100 : 1_000;
    const one = (when: string, label: string) =>
      withNode(slots, ({ url }) => underLoad(context, url, { count: many, when, label }));
    const three = (count: number) =>
      withCluster(3, slots, ([first]) =>
        underLoad(context, first?.url ?? "", { count, when: "@every 5s", label: "three nodes" }),
      );
    return [
      ...(await one("@every 5s", "one node")),
      ...(await one("*/5 * * * * *", "one node, all due at once")),
      ...(await withCluster(3, slots, async ([first]) => {
        const url = first?.url ?? "";
        const load = {
          count: many / 5,
          when: "*/5 * * * * *",
          label: "three nodes, all due at once",
        };
        return [await single(context, url), ...(await underLoad(context, url, load))];
      })),
      ...(await three(many * 0.4)),
      ...(await three(many)),
      ...(await idle(context)),
    ];
  },
};

interface Load {
  readonly count: number;
  readonly when: string;
  readonly label: string;
}

async function underLoad(
  { quick, say }: BenchContext,
  url: string,
  { count, when, label }: Load,
): Promise<readonly Row[]> {
  say(`${count} schedules, ${label}`);
  const rounds = quick ? 2 : 8;
  await addSchedules(url, count, () => when);
  const from = Date.now() + periodMs;
  const until = from + rounds * periodMs;
  await delay(until + periodMs - Date.now());
  const lateness = await latenessOf(url, "", from, until);
  return [
    {
      what: `${count} every 5 s, ${label}: p99`,
      value: percentile(lateness, 99),
      unit: "ms",
      budget: { atMost: dkronMs },
    },
    {
      what: `ticks without a run, of ${count * rounds}`,
      value: count * rounds - lateness.length,
      unit: "",
      budget: { atMost: 0 },
    },
  ];
}

async function single({ quick }: BenchContext, url: string): Promise<Row> {
  const connection = connect(url);
  await connection.ask("PUT", "/schedule/single", bodyOf("@every 1s"));
  await delay(quick ? 5_000 : 30_000);
  await connection.ask("DELETE", "/schedule/single");
  connection.close();
  const value = median(await latenessOf(url, "&schedule=single", 0, Infinity));
  return {
    what: "one schedule on three idle nodes: p50",
    value,
    unit: "ms",
    budget: { atMost: 50 },
  };
}

/** Compares a node with itself before and after, each time once garbage has had time to go. */
function idle({ quick, say }: BenchContext): Promise<readonly Row[]> {
  const count = quick ? 500 : 10_000;
  const settleMs = quick ? 2_000 : 30_000;
  // Half a day from now, so that none is due during the benchmark.
  const hour = (new Date().getUTCHours() + 12) % 24;
  return withNode(slots, async ({ url, pid }) => {
    say(`${count} idle schedules`);
    await delay(settleMs);
    const before = memoryMb(pid).rss;
    await addSchedules(url, count, (index) => `${index % 60} ${hour} * * *`);
    await delay(2 * settleMs);
    const cpu = cpuMs(pid);
    await delay(settleMs);
    const share = ((cpuMs(pid) - cpu) / settleMs) * 100;
    const what = `${count.toLocaleString("en")} idle daily schedules`;
    return [
      { what: `${what}: CPU (share of one core)`, value: share, unit: "%", budget: { atMost: 1 } },
      {
        what: `${what}: added RSS`,
        value: memoryMb(pid).rss - before,
        unit: "MB",
        budget: { atMost: 50 },
      },
    ];
  });
}

function bodyOf(when: string): string {
  return JSON.stringify({ when, task: { type: noopType } });
}

async function addSchedules(
  url: string,
  count: number,
  whenOf: (index: number) => string,
): Promise<void> {
  const indexes = Array.from({ length: count }).keys();
  async function addAll(): Promise<void> {
    const connection = connect(url);
    for (const index of indexes) {
      const answer = await connection.ask("PUT", `/schedule/s${index}`, bodyOf(whenOf(index)));
      const { state } = JSON.parse(answer.toString()) as ScheduleView;
      if (state !== "ACTIVE") throw new Error(`The schedule s${index} is ${state}.`);
    }
    connection.close();
  }
  await Promise.all(Array.from({ length: 8 }, addAll));
}

/** The lateness of each started run whose tick is in [from, until), in milliseconds. */
async function latenessOf(
  url: string,
  query: string,
  from: number,
  until: number,
): Promise<number[]> {
  const lateness: number[] = [];
  const limit = 2_000;
  for (let offset = 0; ; offset += limit) {
    const response = await fetch(`${url}/task/?limit=${limit}&offset=${offset}${query}`);
    const runs = (await response.json()) as readonly TaskView[];
    for (const { scheduledAt, startedAt } of runs) {
      const tick = Date.parse(scheduledAt ?? "");
      if (startedAt !== null && from <= tick && tick < until)
        lateness.push(Date.parse(startedAt) - tick);
    }
    if (runs.length < limit) return lateness;
  }
}
