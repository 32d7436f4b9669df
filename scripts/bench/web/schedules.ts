import { execFileSync } from "node:child_process";
import { join } from "node:path";

import type { Browser } from "playwright-core";

import { limits } from "../../../src/core/limits.ts";
import { type BenchNode, inDirectory, launcher, noopType, startNode } from "../bench-node.ts";
import type { Figure, Row } from "../figure.ts";
import { median } from "../statistics.ts";
import { untilSucceeded } from "../submit-many.ts";
import { browserName, lackingBrowser, withBrowser, withPage } from "./browser.ts";

const clients = 20;

/** This part of `web` alone. */
export const scheduleList: Figure = {
  id: "schedule-list",
  title: `Web UI in ${browserName}: the list of schedules`,
  isOptIn: true,
  lacking: lackingBrowser,
  measure: ({ quick }) => withBrowser((browser) => scheduleListOpens(browser, quick)),
};

/** The list of schedules, each with as many runs as the list shows, on a node of its own. */
export function scheduleListOpens(browser: Browser, quick: boolean): Promise<readonly Row[]> {
  const count = quick ? 100 : 1_000;
  return inDirectory(async (directory) => {
    await withNodeIn(directory, (node) => addSchedules(node, count));
    execFileSync(launcher, ["web", "install", "--data", join(directory, "data")]);
    // After a restart the runs are only on disk, as those of past nights are.
    const times = await withNodeIn(directory, async ({ url }) => {
      const list = { url: `${url}/ui/schedules`, selector: ".schedules-table", text: "Job 1" };
      const shownInMs: number[] = [];
      for (let round = 0; round < (quick ? 2 : 7); round += 1)
        shownInMs.push(await withPage(browser, list, (_, ms) => ms));
      return shownInMs;
    });
    const what = `${count.toLocaleString("en")} schedules show`;
    return [
      { what: `${what}, first after a restart`, value: times[0] ?? NaN, unit: "ms" },
      {
        what: `${what}, empty cache, p50`,
        value: median(times),
        unit: "ms",
        budget: { atMost: 1_000 },
      },
    ];
  });
}

async function withNodeIn<T>(directory: string, act: (node: BenchNode) => Promise<T>): Promise<T> {
  const node = await startNode(directory, 8);
  try {
    return await act(node);
  } finally {
    await node.stop();
  }
}

async function addSchedules(node: BenchNode, count: number): Promise<void> {
  async function send(path: string, request: RequestInit): Promise<void> {
    const response = await fetch(`${node.url}/schedule/${path}`, request);
    const text = await response.text();
    if (!response.ok) throw new Error(text);
  }
  async function addFrom(first: number): Promise<void> {
    for (let index = first; index < count; index += clients) {
      const when = `${index % 60} ${Math.floor(index / 60)} * * *`;
      const schedule = {
        title: `Job ${index}`,
        when,
        timezone: "Europe/Berlin",
        // The runs below are started without waiting for each other.
        overlap: "allow",
        task: { type: noopType },
      };
      await send(`job-${index}`, { method: "PUT", body: JSON.stringify(schedule) });
      for (let run = 0; run < limits.recentRunsShown; run += 1)
        await send(`job-${index}/run`, { method: "POST" });
    }
  }
  await Promise.all(Array.from({ length: clients }, (_, first) => addFrom(first)));
  await untilSucceeded(node, count * limits.recentRunsShown);
}
