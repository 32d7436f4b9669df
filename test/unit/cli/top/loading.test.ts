/**
 * Goal: a refresh stays cheap however many tasks there are, and keeps the selected task.
 * Method: a list of tasks in memory answers the queries.
 */
import { expect, test } from "vitest";

import { createTaskLoader, taskRow, type TaskSource } from "../../../../src/cli/top/load-tasks.ts";
import { pauseMs } from "../../../../src/cli/top/refresher.ts";
import { newPage } from "../../../../src/cli/top/state.ts";
import type { TaskQuery } from "../../../../src/client/task-query.ts";
import { BlanketError } from "../../../../src/core/errors.ts";
import { shownTask } from "../../../support/shown.ts";

const all = (["SUCCESS", "WAITING", "WAITING", "WAITING", "WAITING", "RUNNING"] as const).map(
  (state, number) => shownTask({ id: `t${number}`, state }),
);
const page = { ...newPage({ kind: "tasks" }, "Tasks"), limit: 2 };

function sourceOf(queries: TaskQuery[] = []): TaskSource {
  const matching = ({ states, finishedAfter }: TaskQuery) =>
    finishedAfter ? [] : all.filter(({ state }) => states?.includes(state));
  return {
    async tasks(query) {
      queries.push(query);
      return matching(query).slice(0, query.limit);
    },
    countTasks: async (query) => matching(query).length,
    async task(id) {
      const task = all.find((one) => one.id === id);
      if (task === undefined) throw new BlanketError("TASK_UNKNOWN", "no such task");
      return task;
    },
  };
}

test.each([
  [undefined, ["t5", "t1", "t2", 2, "t0"]],
  ["t4", ["t5", "t1", "t2", "t4", 1, "t0"]],
  ["removed", ["t5", "t1", "t2", 2, "t0"]],
])("with %s selected, the rows are %j", async (selected, expected) => {
  const rows = await createTaskLoader(sourceOf(), () => 0)(
    { ...page, selected, isChosen: true },
    {},
  );
  expect(rows.map((row) => (row.kind === "more" ? row.count : row.key))).toEqual(expected);
});

test("a search reads all ended tasks only once a minute", async () => {
  const queries: TaskQuery[] = [];
  let now = 0;
  const load = createTaskLoader(sourceOf(queries), () => now);
  for (now of [0, 1_000, 2_000, 61_000]) {
    expect(await load({ ...page, scope: "ended", filter: "t" }, {})).toMatchObject([{ key: "t0" }]);
  }
  expect(queries.map(({ finishedAfter }) => !finishedAfter)).toEqual([true, false, false, true]);
});

test("refreshes slow down when events flood in or loads are slow", () => {
  expect(pauseMs(5, 1)).toBeLessThan(300);
  expect(pauseMs(5, 800)).toBeGreaterThanOrEqual(1_000);
  expect(pauseMs(300, 1)).toBeGreaterThan(2_000);
});

test("a search keeps the rows whose shown name matches, which the node does not search", async () => {
  const named = ["a", "b"].map((id) => shownTask({ id, type: "scan", defaultEnv: { DIR: id } }));
  const tasks = async ({ ids }: TaskQuery) => named.filter(({ id }) => ids?.includes(id));
  const load = createTaskLoader({ ...sourceOf(), tasks }, () => 0);
  const content = { rows: named.map(taskRow) };
  expect(await load({ ...page, content, filter: "scan dir=B" }, {})).toMatchObject([{ key: "b" }]);
});
