import { expect, test } from "vitest";

import { createStatsHistory } from "../../../src/engine/stats/history.ts";
import { examine } from "../../../src/present/health/examine.ts";
import { columnsOf, isEmpty, throughput } from "../../../src/web/pages/overview/chart-data.ts";
import { duration, successRate } from "../../../src/web/pages/overview/numbers.ts";
import { type Health, problemsOf } from "../../../src/web/pages/overview/problems.ts";
import { fakeNode } from "../../doubles/fake-facts.ts";
import { noon } from "../../support/values.ts";

const node = { ...fakeNode, name: "rabbit", disk: { freeBytes: 50e9, totalBytes: 100e9 } };
const idle = { running: 0, held: 0, waiting: 0, unrunnable: 0, queues: [] };
const task = { id: "t1", name: "build", reason: "otter is unreachable", exitCode: null };

const status = {
  node: "rabbit",
  problems: [],
  disk: node.disk,
  openFilesMax: 4_096,
  tasks: {},
  runner: { spawner: "fork" },
  network: { addresses: ["here"] },
};

function problems(changes: object) {
  const version = { node: "v24.0.0" };
  const well = { version, status, config: {}, nodes: [node], types: [], current: idle };
  const all = { ...well, ...changes };
  return problemsOf({ ...all, findings: examine(all, noon) } as Health);
}

function schedule(state: string, ...runs: readonly string[]) {
  const recentRuns = runs.map((run, index) => ({
    state: run,
    scheduledAt: new Date(-index).toISOString(),
  }));
  return { name: "backup", state, reason: null, recentRuns };
}

test("a busy queue, a stopped node and a schedule that recovered are no problems", () => {
  expect(
    problems({
      nodes: [node, { ...node, state: "left" }, { ...node, cordoned: true }],
      current: { ...idle, queues: [{ type: "a", tags: [], waiting: 9, problem: null }] },
      schedules: [schedule("ACTIVE", "SUCCESS", "ERROR"), schedule("PAUSED", "ERROR")],
      failures: { count: 0 },
    }),
  ).toEqual([]);
});

test.each([
  ["paused", "blanket restore --resume"],
  ["loading", "run it again"],
])("a restore that is %s says what to do", (restore, advice) => {
  expect(problems({ status: { ...status, restore } })).toMatchObject([
    { tone: "warning", detail: expect.stringContaining(advice) },
  ]);
});

test("each problem links to the place to fix it", () => {
  const queues = [{ type: "train", tags: ["gpu"], waiting: 2, next: "t2", problem: "no gpu" }];
  const found = problems({
    nodes: [node, { ...node, name: "otter", state: "dead" }, { ...node, name: "heron", lag: 90 }],
    status: { ...status, problems: ["1 record on disk is damaged"] },
    current: { ...idle, held: 1, queues },
    firstHeld: task,
    schedules: [schedule("ACTIVE", "RUNNING", "ERROR", "STOPPED", "LOST", "SUCCESS", "ERROR")],
    failures: { count: 3, newest: task, filter: { states: "ERROR" } },
  });
  expect(found.map(({ path }) => path.join("/"))).toEqual([
    "tasks/t1",
    "tasks/t2",
    "nodes/rabbit",
    "nodes/otter",
    "nodes/heron",
    "schedules/backup",
    "tasks",
  ]);
  expect(found.at(-2)?.detail).toContain("2 runs");
  expect(found.at(-1)?.query).toEqual({ states: "ERROR" });
});

test.each([
  ["ERROR", { title: expect.stringContaining("is failing") }],
  ["SUCCESS", { detail: "It has succeeded since.", query: { schedule: "backup" } }],
])("500 failures of a job that is now at %s take one row, and hide no other", (last, row) => {
  const job = {
    ...schedule("ACTIVE", last, "ERROR"),
    lastFailure: { finishedAt: "2027-01-02T03:00:00.000Z" },
    lastSuccessAt: last === "SUCCESS" ? "2027-01-02T07:00:00.000Z" : null,
  };
  const failures = { count: 501, newest: task, schedules: [{ schedule: job, count: 500 }] };
  const found = problems({ schedules: [job], failures });
  expect(found).toHaveLength(2);
  expect(found).toContainEqual(expect.objectContaining(row));
  expect(found).toContainEqual(expect.objectContaining({ path: ["tasks", "t1"] }));
});

test("a filling disk, a failing channel and a stuck pool are problems, the worst first", () => {
  const found = problems({
    status: { ...status, disk: { freeBytes: 5e9, totalBytes: 100e9 } },
    channels: [{ name: "ops", pending: 1, error: "status 503" }],
    pools: [{ name: "db", held: null, waiting: 1, holders: [{ id: "9ab03c11", state: "HELD" }] }],
  });
  expect(found).toMatchObject([
    { tone: "danger", path: ["pools", "db"], detail: expect.stringContaining("--force 9ab03c11") },
    { tone: "danger", title: "The channel ops has 1 undelivered message", detail: "status 503" },
    {
      tone: "warning",
      path: ["nodes", "rabbit"],
      detail: "5.0 GB of 100 GB free; free up space on that disk",
    },
  ]);
});

const empty = createStatsHistory({ now: () => noon }).read({});

test("bars are stacked, and an outcome that did not occur draws nothing", () => {
  const stats = { ...empty, buckets: [{ ...empty.buckets[0], succeeded: 5, skipped: 2 }] };
  expect(columnsOf(throughput, stats).slice(1)).toEqual([[7], [null], [5]]);
  expect([isEmpty(throughput, empty), isEmpty(throughput, stats)]).toEqual([true, false]);
});

test("numbers are short, and one failure is never rounded away", () => {
  expect([0, 0.0123, 1.54, 90, 7_200].map(duration)).toEqual(["0s", "12ms", "1.5s", "1.5m", "2h"]);
  expect(successRate({ ...empty.total, succeeded: 99_999, failed: 1 })).toBe("99.9%");
  expect(successRate(empty.total)).toBe("–");
});
