/**
 * Goal: a submission runs once or never, also where the voters' answers to it are lost, or its user
 * changes their mind while its key is decided about.
 * Method: whole engines in virtual time, with ways that are cut and slow.
 */
import { expect, it } from "vitest";

import type { TaskView } from "../../../../src/core/task/task-view.ts";
import { environmentOf } from "../../../sim/host/program.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const others = ["otter", "badger"] as const;
const page = { limit: 100, offset: 0, newestFirst: false };

function start() {
  return startVirtualCluster({ rabbit: {}, otter: {}, badger: {} });
}

it("voters don't run again what its origin has abandoned, and runs under another id", async () => {
  const { machines, weather, ...cluster } = await start();
  for (const other of others) weather.cut(other, "rabbit");
  const environment = environmentOf(300_000, [0], false);
  const submitted = machines.rabbit.ask(async (control) => {
    return control.submit({ type: "again", environment, tags: [], files: [] }, "test");
  });
  // They have heard of it, and don't hear any more that it does not count.
  await cluster.pass(300);
  for (const other of others) weather.cut("rabbit", other);
  await cluster.pass(120_000);
  const { id } = (await submitted).task;
  const task = await cluster.ask("rabbit", (control) => control.find(id));
  expect(task).toMatchObject({ state: "RUNNING" });
  for (const other of others) expect(machines[other].keeper().running()).toBe(0);
});

it("what is removed while keys are decided about is not made after all", async () => {
  const { machines, weather, ...cluster } = await start();
  for (const other of others) machines[other].killDaemon();
  const ids: string[] = [];
  for (let number = 0; number < 10; number += 1) {
    ids.push((await cluster.submit("rabbit", 10, { key: `key ${number}` })).id);
  }
  for (const other of others) weather.slow(other, "rabbit", 100);
  await cluster.start(...others);
  await cluster.until("the first one is decided", async () => {
    const held = await cluster.ask("rabbit", (control) => control.count({ states: ["HELD"] }));
    return held < ids.length;
  });
  const last = ids.at(-1) ?? "";
  await cluster.ask("rabbit", (control) => control.remove(last, true));
  await cluster.pass(10_000);
  const left = await cluster.ask("otter", (control) => control.list({}, page));
  expect(left.map(({ id }) => id).toSorted()).toEqual(ids.slice(0, -1).toSorted());
});

it("what a voter has accepted is not called removed, and runs once its key is decided", async () => {
  const { machines, weather, ...cluster } = await start();
  const submission = { type: "plain", environment: {}, tags: [], files: [], key: "weekly" };
  for (const other of others) weather.slow(other, "rabbit", 400);
  let task: TaskView | undefined;
  void machines.rabbit
    .ask((control) => control.submit(submission, "test"))
    .then((answer) => ({ task } = answer));
  const hasAccepted = (): boolean =>
    machines.otter
      .disk()
      .rows("draft")
      .some(([, { decided }]) => decided.spec.key === "weekly");
  await cluster.until("a voter accepts it", () => Promise.resolve(hasAccepted()));
  for (const other of others) weather.cut(other, "rabbit");
  const { id, state } = await cluster.until("it is answered", () => Promise.resolve(task));
  expect(state).toBe("HELD");
  await expect(cluster.ask("rabbit", (control) => control.remove(id))).rejects.toMatchObject({
    code: "TRANSITION_ILLEGAL",
    message: expect.stringContaining("rm --force") as string,
  });
  weather.clear();
  await cluster.reaches("rabbit", id, "SUCCESS");
});

it("the second of two nodes is asked again for its copy before a task is accepted", async () => {
  let unheard = 2;
  const { machines, ...cluster } = await startVirtualCluster({
    rabbit: {
      voice(message) {
        const isStore = message.kind === "question" && message.question.kind === "store";
        const isTold = isStore || message.kind === "news" || message.kind === "answer";
        if (!isTold || unheard === 0 || !JSON.stringify(message).includes("nowhere"))
          return message;
        if (isStore) unheard -= 1;
        return undefined;
      },
    },
    otter: {},
  });
  const { id } = await cluster.submit("rabbit", 0, { tags: ["nowhere"] });
  expect(machines.otter.disk().get("task", id)).toBeDefined();
});

it("a create that was read back after a store failure is not replaced by a second task", async () => {
  const { machines, weather, ...cluster } = await start();
  const { rabbit } = machines;
  const submit = (tags: string[]) =>
    rabbit
      .ask((control) => control.submit({ type: "plain", environment: {}, tags, files: [] }, "test"))
      .catch((error: unknown) => error);
  for (const other of others) weather.cut("rabbit", other);
  const answer = submit(["nowhere"]);
  await cluster.pass(20);
  rabbit.disk().fault = { isWritten: false, isUnreadable: false };
  void submit([]);
  await cluster.pass(20);
  rabbit.disk().fault = undefined;
  await cluster.pass(5_000);
  for (const other of others) weather.mend("rabbit", other);
  await cluster.pass(30_000);
  for (const name of ["rabbit", ...others] as const) {
    const tasks = await cluster.ask(name, (control) => control.list({}, page));
    expect(tasks).toHaveLength(1);
    expect(await answer).toMatchObject({ code: "TASK_UNDECIDED", details: { id: tasks[0].id } });
  }
});
