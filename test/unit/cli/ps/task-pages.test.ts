/**
 * Goal: `ps` prints every matching task once and in order, however many pages that takes.
 * Method: a source that pages like a node, and lists that change while they are read.
 */
import { expect, test } from "vitest";

import { ps, readPsOptions } from "../../../../src/cli/ps/ps.ts";
import { parseTaskCursor } from "../../../../src/contract/rest/task-cursor.ts";
import { limits } from "../../../../src/core/limits.ts";
import { shownTask } from "../../../support/shown.ts";
import { taskIdAt } from "../../../support/stored.ts";

const screen = { columns: undefined, colour: false, now: Date.parse("2026-11-24T10:10:00Z") };
const { listPage } = limits;

/** All are created in the same millisecond, and every third has ended. */
function tasksFrom(first, count) {
  return Array.from({ length: count }, (_, index) =>
    shownTask({ id: taskIdAt(first + index), state: index % 3 === 0 ? "SUCCESS" : "WAITING" }),
  );
}

function print(tasks, flags) {
  const source = {
    async tasks({ states, finishedAfter, cursor, reverseSort, limit }) {
      const after = cursor && parseTaskCursor(cursor).id;
      return (reverseSort ? tasks.toReversed() : tasks)
        .filter(({ id }) => !after || (reverseSort ? id < after : id > after))
        .filter(({ state }) => states?.includes(state) ?? (!finishedAfter || state === "SUCCESS"))
        .slice(0, limit);
    },
  };
  return ps(source, readPsOptions(flags), screen);
}

const text = async (parts) => (await Array.fromAsync(parts)).join("");
const idLines = (tasks) => tasks.map(({ id }) => `${id}\n`).join("");

test.each([0, 1, listPage, listPage + 1, 2 * listPage + 700])(
  "%i tasks are all printed",
  async (count) => {
    const tasks = tasksFrom(0, count);
    expect(await text(print(tasks, { quiet: true }))).toBe(idLines(tasks));
    expect(await text(print(tasks, { template: "{{.id}}", all: true }))).toBe(idLines(tasks));
    expect(await text(print(tasks, { json: true }))).toBe(`${JSON.stringify(tasks, null, 2)}\n`);
    const newest = await text(print(tasks, { quiet: true, limit: "1200" }));
    expect(newest).toBe(idLines(tasks.slice(-1_200)));
  },
);

test("the list ends even if its reader adds a task for each one that it reads", async () => {
  const tasks = tasksFrom(0, 2 * listPage);
  const expected = idLines(tasks);
  let printed = "";
  for await (const part of print(tasks, { quiet: true })) {
    printed += part;
    tasks.push(...tasksFrom(tasks.length, part.split("\n").length - 1));
  }
  expect(printed).toBe(expected);
});

test.each([
  { name: "a" },
  { label: ["a"] },
  { search: "a" },
  { node: ["a"] },
  { since: "1h" },
  { until: "1h" },
])("%j also finds tasks that ended more than an hour ago", (flags) => {
  expect(readPsOptions(flags).all).toBe(true);
});
