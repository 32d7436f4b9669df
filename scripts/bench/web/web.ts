import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { gzipSync } from "node:zlib";

import type { Browser, Page } from "playwright-core";

import { type BenchNode, inDirectory, launcher, noopType, startNode } from "../bench-node.ts";
import type { Figure, Row } from "../figure.ts";
import { seedFinished } from "../seed.ts";
import { median, percentile } from "../statistics.ts";
import { submitMany, untilSucceeded } from "../submit-many.ts";
import {
  browserName,
  frameTimes,
  heapMb,
  lackingBrowser,
  timeToShow,
  withBrowser,
  withPage,
} from "./browser.ts";
import { scheduleListOpens } from "./schedules.ts";

interface Setting {
  readonly browser: Browser;
  readonly node: BenchNode;
  readonly quick: boolean;
}

const tasksPerSecond = 200;
const firstRow = '[data-line="0"]';
/** 500,000 lines of 100 bytes, each with a word of its own. */
const logType = `command = "seq -f '${"0".repeat(86)} frog-%06.0f.' 500000; echo end-of-log | tr a-z A-Z"\n`;

/** The web UI in headless Chromium, which shares the machine with the node. */
export const web: Figure = {
  id: "web",
  title: `Web UI in ${browserName}: 100,000 finished tasks, and 1,000 schedules`,
  lacking: lackingBrowser,
  measure: ({ quick, say }) =>
    inDirectory(async (directory) => {
      say(scheduleListOpens.name);
      const schedules = await withBrowser((browser) => scheduleListOpens(browser, quick));
      await prepare(directory, quick ? 5_000 : 100_000);
      const node = await startNode(directory, 2);
      try {
        return await withBrowser(async (browser) => {
          const rows: Row[] = [];
          for (const part of [scriptSize, listOpens, scrolling, changeShows, longLog, underLoad]) {
            say(part.name);
            rows.push(...(await part({ browser, node, quick })));
          }
          return [...rows, ...schedules];
        });
      } finally {
        await node.stop();
      }
    }),
};

async function prepare(directory: string, finished: number): Promise<void> {
  writeFileSync(join(directory, "types", "long_log.toml"), logType);
  const node = await startNode(directory, 1);
  try {
    await submitMany(node, 1, 1);
    await untilSucceeded(node, 1);
  } finally {
    await node.stop();
  }
  await seedFinished(join(directory, "data", "store"), finished - 1);
  execFileSync(launcher, ["web", "install", "--data", join(directory, "data")]);
}

async function submit(node: BenchNode, body: object, query = ""): Promise<{ readonly id: string }> {
  const response = await fetch(`${node.url}/task/${query}`, {
    method: "POST",
    body: JSON.stringify(body),
  });
  if (response.status >= 300 || response.status === 207) throw new Error(await response.text());
  return (await response.json()) as { id: string };
}

function withList<T>(
  { browser, node }: Setting,
  act: (page: Page, shownInMs: number) => Promise<T> | T,
): Promise<T> {
  return withPage(
    browser,
    { url: `${node.url}/ui/tasks`, selector: firstRow, text: "Success" },
    act,
  );
}

async function repeated(
  times: number,
  measure: (round: number) => Promise<number>,
): Promise<number[]> {
  const values: number[] = [];
  for (let round = 0; round < times; round += 1) values.push(await measure(round));
  return values;
}

/** Counts every script that a page has loaded once it is idle, including those loaded on demand. */
async function scriptSize(setting: Setting): Promise<readonly Row[]> {
  const { browser, node } = setting;
  const overview = { url: `${node.url}/ui/`, selector: "main:has(canvas)", text: "Overview" };
  const budget = { atMost: 120 };
  return [
    {
      what: "gzipped script, overview",
      value: await withPage(browser, overview, scriptKb),
      unit: "kB",
      budget,
    },
    {
      what: "gzipped script, task list",
      value: await withList(setting, scriptKb),
      unit: "kB",
      budget,
    },
  ];
}

async function scriptKb(page: Page): Promise<number> {
  await delay(500);
  const urls = await page.evaluate<string[]>(
    'performance.getEntriesByType("resource").map(({ name }) => name)',
  );
  let bytes = 0;
  for (const url of new Set(urls.filter((each) => each.endsWith(".js")))) {
    bytes += gzipSync(await (await fetch(url)).arrayBuffer()).length;
  }
  return bytes / 1_000;
}

async function listOpens(setting: Setting): Promise<readonly Row[]> {
  const times = await repeated(setting.quick ? 2 : 7, () => withList(setting, (_, ms) => ms));
  return [
    {
      what: "list shows, empty cache, p50",
      value: median(times),
      unit: "ms",
      budget: { atMost: 500 },
    },
  ];
}

function scrolling(setting: Setting): Promise<readonly Row[]> {
  return withList(setting, async (page) => {
    // The list has its full height once the tasks are counted.
    await page.getByText(/^[\d,]+ tasks$/).waitFor();
    const table = 'document.querySelector("[role=table]")';
    const frames = await frameTimes(
      page,
      setting.quick ? 1_000 : 5_000,
      `${table}.scrollTop += 50`,
    );
    const line = Math.floor((await setting.node.count("SUCCESS")) / 2);
    const jump = await timeToShow(
      page,
      { selector: `[data-line="${line}"]`, text: "Success" },
      () =>
        page.evaluate(
          `${table}.scrollTop = ${line} * document.querySelector("[role=row]").offsetHeight`,
        ),
    );
    return [
      { what: "frame time while scrolling, p50", value: median(frames), unit: "ms" },
      {
        what: "frame time while scrolling, p95",
        value: percentile(frames, 95),
        unit: "ms",
        budget: { atMost: 34 },
      },
      { what: "rows show after a jump to the middle", value: jump, unit: "ms" },
    ];
  });
}

function changeShows(setting: Setting): Promise<readonly Row[]> {
  return withList(setting, async (page) => {
    const times = await repeated(setting.quick ? 5 : 40, async (round) => {
      // Varies the pause, so that submissions meet every phase of the page's refresh cycle.
      await delay((round * 70) % 400);
      const name = `change-${round}`;
      return timeToShow(page, { selector: firstRow, text: name }, () =>
        submit(setting.node, { type: noopType, name }),
      );
    });
    return [
      { what: "submission to its row, p50", value: median(times), unit: "ms" },
      {
        what: "submission to its row, p95",
        value: percentile(times, 95),
        unit: "ms",
        budget: { atMost: 300 },
      },
    ];
  });
}

async function longLog({ browser, node, quick }: Setting): Promise<readonly Row[]> {
  const { id } = await submit(node, { type: "long_log" }, "?wait=5m");
  const end = { url: `${node.url}/ui/tasks/${id}`, selector: "main", text: "END-OF-LOG" };
  const times = await repeated(quick ? 2 : 7, () => withPage(browser, end, (_, ms) => ms));
  const lines = quick ? [1, 250_000] : [1, 80_000, 170_000, 250_000, 330_000, 420_000, 499_999];
  const searches = await repeated(lines.length, (round) =>
    withPage(browser, end, (page) => {
      const text = `frog-${String(lines[round]).padStart(6, "0")}.`;
      return timeToShow(page, { selector: ".log-line[aria-current] mark", text }, () =>
        page.getByLabel("Search the log").fill(text),
      );
    }),
  );
  return [
    {
      what: "50 MB log shows its end, empty cache, p50",
      value: median(times),
      unit: "ms",
      budget: { atMost: 1_000 },
    },
    {
      what: "a word in a 50 MB log is found and shown, slowest",
      value: Math.max(...searches),
      unit: "ms",
      budget: { atMost: 3_000 },
    },
  ];
}

function underLoad(setting: Setting): Promise<readonly Row[]> {
  const { node, quick } = setting;
  return withList(setting, async (page) => {
    // The heap grows at first, while the browser compiles the page's code.
    await submitSteadily(node, quick ? 2_000 : 15_000);
    const [before, ended] = [await heapMb(page), await node.count("SUCCESS")];
    const [durationMs, startedAt] = [quick ? 4_000 : 60_000, performance.now()];
    const [frames] = await Promise.all([
      frameTimes(page, durationMs),
      submitSteadily(node, durationMs),
    ]);
    const rate =
      ((await node.count("SUCCESS")) - ended) / ((performance.now() - startedAt) / 1_000);
    const after = await heapMb(page);
    return [
      { what: "under load: tasks ended", value: rate, unit: "/s" },
      {
        what: "under load: frame time, p99",
        value: percentile(frames, 99),
        unit: "ms",
        budget: { atMost: 100 },
      },
      { what: "under load: JavaScript heap", value: after, unit: "MB" },
      {
        what: "under load: growth of the heap",
        value: after - before,
        unit: "MB",
        budget: { atMost: 2 },
      },
    ];
  });
}

async function submitSteadily(node: BenchNode, durationMs: number): Promise<void> {
  const batch = Array.from({ length: 10 }, () => ({ type: noopType }));
  const end = performance.now() + durationMs;
  for (
    let due = performance.now();
    Math.max(due, performance.now()) < end;
    due += (1_000 * batch.length) / tasksPerSecond
  ) {
    await delay(Math.max(0, due - performance.now()));
    await submit(node, batch);
  }
}
