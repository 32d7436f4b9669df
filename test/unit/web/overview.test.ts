import { expect, test } from "vitest";

import { createStatsHistory } from "../../../src/engine/stats/history.ts";
import { examine } from "../../../src/present/health/examine.ts";
import { nodeCondition } from "../../../src/present/health/node-condition.ts";
import { columnsOf, isEmpty, throughput } from "../../../src/web/pages/overview/chart-data.ts";
import { hoursData } from "../../../src/web/pages/overview/hours-data.ts";
import { duration, successRate } from "../../../src/web/pages/overview/numbers.ts";
import { problemsOf } from "../../../src/web/pages/overview/problems.ts";
import { fakeNode } from "../../doubles/fake-facts.ts";
import { noon } from "../../support/values.ts";

const node = { ...fakeNode, name: "rabbit", disk: { freeBytes: 50e9, totalBytes: 100e9 } };
const idle = { running: 0, held: 0, waiting: 0, unrunnable: 0, queues: [] };
const task = { id: "t1", name: "build", reason: "otter is unreachable", group: null };
const noFailures = { since: "2027-01-01T12:00:00.000Z", tasks: [], groups: [] };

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
  return problemsOf(examine({ ...well, ...changes }, noon));
}

function schedule(state: string, ...runs: readonly string[]) {
  const recentRuns = runs.map((run, index) => ({
    state: run,
    scheduledAt: new Date(-index).toISOString(),
  }));
  return { name: "backup", state, reason: null, recentRuns, voters: [] };
}

test("a busy queue, a sleeping node and a schedule that recovered are no problems", () => {
  expect(
    problems({
      nodes: [node, { ...node, state: "left", sleeps: true }, { ...node, cordoned: true }],
      current: { ...idle, queues: [{ type: "a", tags: [], waiting: 9, problem: null }] },
      schedules: [schedule("ACTIVE", "SUCCESS", "ERROR"), schedule("PAUSED", "ERROR")],
      failures: noFailures,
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
    status: { ...status, problems: ["1 record on disk is damaged"], tasks: { HELD: 1 } },
    current: { ...idle, held: 1, queues },
    troubled: [{ ...task, state: "HELD" }],
    schedules: [schedule("ACTIVE", "RUNNING", "ERROR", "STOPPED", "LOST", "SUCCESS", "ERROR")],
    failures: { ...noFailures, tasks: [{ schedule: null, count: 3, newest: "t3" }] },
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
  expect(found.at(-1)?.query).toEqual({
    states: "ERROR,TIMEDOUT,LOST",
    finishedAfter: noFailures.since,
    retried: "false",
  });
});

test.each([
  ["ERROR", { title: expect.stringContaining("is failing") }],
  [
    "SUCCESS",
    { detail: "it has succeeded since", query: expect.objectContaining({ schedule: "backup" }) },
  ],
])("500 failures of a job that is now at %s take one row, and hide no other", (last, row) => {
  const job = {
    ...schedule("ACTIVE", last, "ERROR"),
    lastFailure: { finishedAt: "2027-01-02T03:00:00.000Z" },
    lastSuccessAt: last === "SUCCESS" ? "2027-01-02T07:00:00.000Z" : null,
  };
  const tasks = [
    { schedule: "backup", count: 500, newest: "t2" },
    { schedule: null, count: 1, newest: "t1" },
  ];
  const found = problems({ schedules: [job], failures: { ...noFailures, tasks } });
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

test("a pool that grants nothing is a problem while tasks wait in it", () => {
  const pool = { name: "db", held: null, limit: null, rate: null, holders: [], waiting: 3 };
  expect(problems({ pools: [pool] })).toMatchObject([{ path: ["pools", "db"] }]);
  expect(problems({ pools: [{ ...pool, waiting: 0 }] })).toEqual([]);
});

test("a node's badge agrees with the report, and claims nothing without one", () => {
  const gpus = {
    nodes: [{ name: "rabbit", problem: "nvidia-smi failed" }],
    gpus: [{ node: "rabbit", id: "0", state: "broken", tasks: [], idleMs: null }],
  };
  const well = { version: { node: "v26.0.0" }, status, config: {}, nodes: [node], types: [] };
  expect(nodeCondition(node, examine(well, noon))).toBe("healthy");
  expect(nodeCondition(node, examine({ ...well, gpus }, noon))).toBe("unhealthy");
  expect(nodeCondition(node, [], [{ node: "rabbit", state: "paused" }])).toBe("paused");
  expect(nodeCondition(node, undefined)).toBe("up");
});

test("an owner has one colour in both charts of hours", () => {
  const owners = [
    { name: "ada", cpuHours: 9, gpuHours: 0, days: [] },
    { name: "bo", cpuHours: 5, gpuHours: 1, days: [] },
    { name: "cy", cpuHours: 1, gpuHours: 3, days: [] },
  ];
  const cpu = hoursData(owners, "cpuHours", "2027-01-01").legends;
  const gpu = hoursData(owners, "gpuHours", "2027-01-01").legends;
  expect(gpu).toEqual([cpu[2], cpu[1]]);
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
