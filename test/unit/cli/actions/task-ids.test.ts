/**
 * Goal: `all` stands for every task that a command is about, also for long lists.
 * Method: a client that lists tasks as a node does, and tasks that end as soon as they are listed.
 */
import { expect, it } from "vitest";

import { resolveBatches, resolveIds } from "../../../../src/cli/actions/task-ids.ts";
import type { Client } from "../../../../src/client/client.ts";
import type { TaskQuery } from "../../../../src/client/task-query.ts";
import { formatTaskCursor } from "../../../../src/contract/rest/task-cursor.ts";
import { shownTask } from "../../../support/shown.ts";
import { taskIdAt } from "../../../support/stored.ts";

it("`all` passes no task over where others end between two pages", async () => {
  const newestFirst = Array.from({ length: 1_200 }, (_, place) =>
    shownTask({ id: taskIdAt(9_999 - place) }),
  );
  const ended = new Set<string>();
  const tasks = async ({ cursor, offset = 0, limit }: TaskQuery) => {
    const place = newestFirst.findIndex((task) => formatTaskCursor(task) === cursor) + 1;
    const open = newestFirst.slice(place).filter(({ id }) => !ended.has(id));
    const page = open.slice(offset, offset + (limit ?? 0));
    for (const { id } of page) ended.add(id);
    return page;
  };
  const all = { verb: "Cancel", filter: { limit: 10_000 }, yes: true };
  const whoami = async () => ({ name: "local", owner: "root" });
  const ids = await resolveIds({ tasks, whoami } as unknown as Client, ["all"], all);
  expect(ids).toEqual(newestFirst.map(({ id }) => id).toReversed());
});

it("`pause all` has the restored tasks, unless states are given", async () => {
  const listed = [
    shownTask({ id: taskIdAt(3), state: "PAUSED", cause: "restored" }),
    shownTask({ id: taskIdAt(2), state: "PAUSED" }),
    shownTask({ id: taskIdAt(1), state: "WAITING" }),
  ];
  const client = {
    tasks: async ({ states }: TaskQuery) => listed.filter(({ state }) => states.includes(state)),
    whoami: async () => ({ name: "local", owner: "root" }),
  } as unknown as Client;
  const all = { verb: "Pause", states: ["WAITING"], withRestored: true, yes: true } as const;
  const select = (filter) => resolveIds(client, ["all"], { ...all, filter });
  expect(await select({})).toEqual([taskIdAt(1), taskIdAt(3)]);
  expect(await select({ states: ["WAITING"] })).toEqual([taskIdAt(1)]);
});

it("`retry all` leaves out old tasks, unless it is given a time", async () => {
  const dayMs = 24 * 3_600_000;
  const ages = new Map([
    [taskIdAt(2), 6 * dayMs],
    [taskIdAt(1), 8 * dayMs],
  ]);
  const client = {
    tasks: async ({ since = "0" }) =>
      [...ages].flatMap(([id, ms]) => (Date.now() - ms >= since * 1_000 ? shownTask({ id }) : [])),
    countTasks: async () => 0,
    whoami: async () => ({ name: "local", owner: "root" }),
  };
  const all = { verb: "Retry", isRecentOnly: true, yes: true };
  const select = (filter) => resolveIds(client, ["all"], { ...all, filter });
  expect(await select({})).toEqual([taskIdAt(2)]);
  expect(await select({ since: "1" })).toEqual([taskIdAt(1), taskIdAt(2)]);
});

it("a retry reaches a task only after those that it may depend on", async () => {
  const [a, b, c] = [taskIdAt(1), taskIdAt(2), taskIdAt(3)];
  const after = [{ id: a, on: "success", name: "a", ended: false }] as const;
  const listed = [shownTask({ id: c, after }), shownTask({ id: b }), shownTask({ id: a })];
  const client = {
    tasks: async () => listed,
    whoami: async () => ({ name: "local", owner: "root" }),
  } as unknown as Client;
  const all = { verb: "Retry", filter: {}, yes: true, isOrdered: true };
  expect(await resolveBatches(client, ["all"], all)).toEqual([[a, b], [c]]);
  expect(await resolveBatches(client, [a, b], all)).toEqual([[a], [b]]);
});
