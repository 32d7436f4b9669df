import { statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { historyPath } from "../../../src/adapters/files-disk/live-files.ts";
import { appendUsage } from "../../../src/adapters/files-disk/usage-history.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import type { UsageHistoryView } from "../../../src/core/task/usage-view.ts";
import { writeNvidiaSmi } from "../../../test/support/nvidia-smi.ts";
import { inDirectory, withNode, type LiveNode } from "../bench-node.ts";
import type { BenchContext, Figure, Row } from "../figure.ts";
import { blanketEach } from "../latency.ts";
import { exactCpuMs } from "../process-facts.ts";
import { median, percentile } from "../statistics.ts";
import { startSleepers } from "./live-usage.ts";

const cardCount = 8;
const taskCount = 64;

export const sampling: Figure = {
  id: "sampling",
  title: `Sampling ${cardCount} GPUs and ${taskCount} running tasks`,
  measure: (context) => inDirectory((directory) => measure(context, directory)),
};

async function measure({ quick }: BenchContext, directory: string): Promise<readonly Row[]> {
  const { PATH } = process.env;
  process.env["PATH"] = `${directory}:${PATH}`;
  writeCards(directory, []);
  try {
    const rows = await withNode(taskCount + 1, (node) =>
      measureNode(node, directory, quick ? 5_000 : 30_000),
    );
    return [...rows, historySize(directory, quick ? 1 : 31)];
  } finally {
    process.env["PATH"] = PATH;
  }
}

function writeCards(directory: string, tasks: readonly TaskView[]): void {
  const cards = Array.from({ length: cardCount }, (_, index) => ({
    load: 90,
    processes: tasks
      .filter(({ gpus }) => gpus?.includes(String(index)))
      .flatMap(({ attempts }) => attempts.map(({ pid }) => ({ pid, mib: 2_000 }))),
  }));
  writeNvidiaSmi(directory, { cards });
}

async function measureNode(
  node: LiveNode,
  directory: string,
  periodMs: number,
): Promise<readonly Row[]> {
  const get = async (path: string) => (await fetch(node.url + path)).json();
  const ids = await startSleepers(node, taskCount, { gpus: cardCount / taskCount });
  let rows: readonly Row[];
  try {
    writeCards(directory, (await get(`/task/?limit=${taskCount}`)) as TaskView[]);
    // New tasks are sampled more often.
    await sleep(periodMs);
    rows = [...(await cpuShares(node, periodMs)), await latency(node, "beside them", periodMs / 2)];
    const { attempts } = (await get(`/task/${ids[0]}/usage`)) as UsageHistoryView;
    if (!attempts[0]?.points.at(-1)?.gpuLoad) throw new Error("The GPUs were not sampled.");
  } finally {
    await Promise.all(ids.map((id) => fetch(`${node.url}/task/${id}/cancel`, { method: "PUT" })));
  }
  while ((await node.count("RUNNING")) > 0) await sleep(100);
  return [...rows, await latency(node, "after their end", periodMs / 2)];
}

/**
 * The daemon samples in one second out of five. Its median second shows its other work, such as
 * watching logs and progress files. All of the keeper's time counts as sampling.
 */
async function cpuShares(node: LiveNode, periodMs: number): Promise<readonly Row[]> {
  async function eachSecond(pid: number): Promise<readonly number[]> {
    const percents: number[] = [];
    let before = exactCpuMs(pid);
    while (percents.length < periodMs / 1_000) {
      await sleep(1_000);
      const now = exactCpuMs(pid);
      percents.push((now - before) / 10);
      before = now;
    }
    return percents;
  }
  const keeperPid = await node.keeperPid();
  const [daemon, keeper] = await Promise.all([eachSecond(node.pid), eachSecond(keeperPid)]);
  const total = [...daemon, ...keeper].reduce((a, b) => a + b) / daemon.length;
  return [
    {
      what: "CPU of daemon and keeper, sampling",
      value: total - median(daemon),
      unit: "%",
      budget: { atMost: 2 },
    },
    { what: "CPU of daemon and keeper, all work", value: total, unit: "%" },
  ];
}

async function latency(node: LiveNode, when: string, periodMs: number): Promise<Row> {
  const times: number[] = [];
  const until = performance.now() + periodMs;
  while (performance.now() < until) times.push(...(await blanketEach(node, 20)));
  const note = `p99 ${percentile(times, 99).toFixed(0)} ms`;
  return { what: `a no-op task ${when}, p50`, value: median(times), unit: "ms", note };
}

function historySize(directory: string, days: number): Row {
  const task = join(directory, "task");
  const point = {
    durationMs: 5_000,
    cpus: 63.875,
    memoryBytes: 5e11,
    gpuLoad: 87.5,
    gpuMemoryBytes: 6e11,
  };
  const start = Date.now();
  let bytes = 0;
  for (let at = start; at < start + days * 86_400_000; at += point.durationMs) {
    appendUsage(task, { at, ...point });
    bytes = Math.max(bytes, statSync(historyPath(task)).size);
  }
  return {
    what: `largest history until day ${days}`,
    value: bytes / 1_000,
    unit: "kB",
    budget: { atMost: 200 },
  };
}
