import { expect, test } from "vitest";

import { taskDetail } from "../../../../src/cli/present/task-detail.ts";
import { noUsage, usageRows } from "../../../../src/cli/present/usage.ts";
import { renderWhy } from "../../../../src/cli/present/why.ts";
import { cellsOf, gpuCell } from "../../../../src/cli/top/columns.ts";
import { taskRow } from "../../../../src/cli/top/load-tasks.ts";
import { textOf } from "../../../../src/cli/top/styled.ts";
import { shownTask } from "../../../support/shown.ts";

const resources = { cpus: 2, memory: 2e9 };
const running = shownTask({ state: "RUNNING", attempt: 1, node: "otter", resources });
const usage = { cpuMs: 5_400, memoryBytesPeak: 300e6 };
const reading = { id: running.id, attempt: 1, cpus: 1.254, memoryBytes: 48e6, ...usage };
const live = { tasks: [reading], missingNodes: [] };

test.each([
  {
    task: running,
    rows: ["1.25 of 2 cores now, 5.4s in total", "48 MB of 2 GB now, 300 MB at its peak"],
    cells: ["125%", "48 MB/2 GB"],
  },
  {
    task: { ...running, state: "SUCCESS", resources: {}, usage },
    rows: ["5.4s in total", "300 MB at its peak"],
    cells: ["5.4s", "300 MB"],
  },
  {
    task: { ...running, state: "SUCCESS", usage: { ...usage, memoryBytesPeak: 4_096 } },
    rows: ["5.4s in total", "not measured, because the task ended too soon"],
    cells: ["5.4s", "-"],
  },
  { task: { ...running, attempt: 2 }, rows: [], cells: ["-", "-"] },
] as const)("show and top display $cells", ({ task, rows, cells }) => {
  expect(usageRows(task, live).map(([, text]) => text)).toEqual(rows);
  expect(cellsOf(taskRow(task), 0, live).map(textOf).slice(-3, -1)).toEqual(cells);
});

test("show and top display a task's cards, also without its other usage", () => {
  const task = { ...running, gpus: ["0", "2"] };
  const card = {
    task: task.id,
    attempt: 1,
    model: "L40S",
    memoryBytes: 2e9,
    memoryBytesTotal: 48e9,
  };
  const gpus = [
    { ...card, id: "0", load: 90 },
    { ...card, id: "2", load: 0, idleMs: 1_200_000 },
  ];
  expect(usageRows(task, { ...noUsage, gpus })).toEqual([
    ["gpu", "0 (L40S), 90% load, 2.0 GB of 48 GB"],
    ["gpu", "2 (L40S), 0% load, 2.0 GB of 48 GB, idle for 20m"],
  ]);
  const cell = (changes = {}) =>
    textOf(gpuCell(taskRow({ ...task, ...changes }), { ...noUsage, gpus }) ?? []);
  expect(cell()).toBe("0,2 45% 4.0 GB idle");
  expect(cell({ attempt: 2 })).toBe("0,2");
  expect(cell({ state: "WAITING" })).toBe("");
});

test("show names a node that did not report", () => {
  expect(usageRows(running, { tasks: [], missingNodes: ["otter"] }).join()).toContain("otter");
});

test.each([{ signal: "SIGKILL" }, { exitCode: 0 }])("lists say out of memory, not %j", (end) => {
  const reason = "Killed: out of memory (limit 100 MB).";
  expect(taskDetail(shownTask({ state: "ERROR", reason, cause: "out-of-memory", ...end }), 0)).toBe(
    reason,
  );
});

test("the attempt follows a reason without its full stop, and why names the next step", () => {
  const reason = "Killed: out of memory (limit 100 MB).";
  const task = shownTask({ state: "ERROR", signal: "SIGKILL", reason, attempt: 2 });
  expect(taskDetail(task, 0)).toContain("MB), attempt 2");
  const screen = { columns: undefined, colour: false, now: 0 };
  const why = renderWhy({ task, summary: reason, nodes: [], tagsToRun: null }, screen);
  expect(why).toContain("--memory");
});
