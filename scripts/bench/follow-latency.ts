import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";

import { launcher, withNode } from "./bench-node.ts";
import type { BenchContext, Figure, Row } from "./figure.ts";
import { median, percentile } from "./statistics.ts";

export const followLatency: Figure = {
  id: "follow",
  title: "Time from a task's write to its arrival at `blanket run --follow`",
  measure,
};

async function measure({ quick }: BenchContext): Promise<readonly Row[]> {
  const times = await withNode(1, ({ url }) => followedDelaysMs(url, quick ? 30 : 200));
  return [
    { what: "p50", value: median(times), unit: "ms", budget: { atMost: 50 } },
    { what: "p99", value: percentile(times, 99), unit: "ms" },
  ];
}

/** The task prints the time at random intervals, so that it cannot fall in step with the reader. */
async function followedDelaysMs(url: string, count: number): Promise<readonly number[]> {
  const command = `sleep 0.5; for i in $(seq ${count}); do date +%s%3N; sleep 0.0$((RANDOM % 60 + 40)); done`;
  const child = spawn(launcher, ["run", "--url", url, "--follow", "--", command], {
    stdio: ["ignore", "pipe", "ignore"],
  });
  const closed = once(child, "close");
  const times: number[] = [];
  for await (const line of createInterface(child.stdout)) times.push(Date.now() - Number(line));
  await closed;
  if (times.length !== count) throw new Error(`Expected ${count} lines, but got ${times.length}.`);
  return times;
}
