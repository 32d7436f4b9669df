/**
 * Goal: any node can edit the name, labels and timeout of a running task, beside everything else
 * that changes it. Method: three engines in virtual time, watched by the simulator's judge.
 */
import { expect, it, onTestFinished } from "vitest";

import type { TaskId } from "../../../../src/core/ids.ts";
import type { TaskEdit } from "../../../../src/core/task/edit.ts";
import type { Machine } from "../../../sim/host/machine.ts";
import { createScene, orderOf } from "../../../sim/scene.ts";
import { begin } from "../../../sim/stories/story.ts";
import type { SimType } from "../../../sim/types.ts";

async function startTask(type: SimType, fields: Parameters<typeof orderOf>[2] = {}) {
  const scene = createScene(1, false, { machines: 3 });
  const { ask, pass } = scene;
  const [owner, second, third] = (await begin(scene)) as [Machine, Machine, Machine];
  onTestFinished(() => expect(scene.fault()).toBeUndefined());
  const order = orderOf(type, "order", { runMs: 20_000, tags: [owner.name], ...fields });
  const { task } = await ask(owner, (control) => control.submit(order, "user"));
  const id = task.id as TaskId;
  await pass(10_000, () => owner.disk().get("task", id)?.started[1] !== undefined);
  await pass(1_000);
  return {
    ...scene,
    owner,
    second,
    third,
    id,
    edit: (at: Machine, edit: TaskEdit, revisions?: readonly number[]) =>
      ask(at, (control) => control.edit(id, edit, revisions)),
    find: (at: Machine, reference: string = id) => ask(at, (control) => control.find(reference)),
  };
}

it("indexes the new name on every node, and the owner's finish keeps it", async () => {
  const { world, second, id, edit, find, pass } = await startTask("plain", { name: "old" });
  await edit(second, { name: "new", labels: { team: "a" } });
  for (const state of ["RUNNING", "SUCCESS"]) {
    await pass(state === "RUNNING" ? 1_000 : 20_000);
    for (const machine of world.machines) {
      const expected = { id, state, attempt: 1, labels: { team: "a" } };
      expect(await find(machine, "new")).toMatchObject(expected);
      await expect(find(machine, "old")).rejects.toMatchObject({ code: "TASK_UNKNOWN" });
    }
  }
});

it("gives a shorter timeout to this attempt, and to the next", async () => {
  const { world, second, id, edit, pass } = await startTask("stubborn");
  await edit(second, { timeoutMs: 2_000 });
  await pass(30_000);
  const causes = world.judge.tasks.of(id).runs.map(({ end }) => end !== "cut" && end?.cause);
  expect(causes).toEqual(["timedout", "timedout", "timedout"]);
});

it("passes on a timeout that was decided while the owner's daemon was down", async () => {
  const { owner, second, id, find, pass } = await startTask("plain", { timeoutMs: 15_000 });
  const edited = second.ask((control) => control.edit(id, { timeoutMs: 0 }));
  const isVoting = () =>
    second.disk().get("register", `${id}/0`)?.promised.node === second.nodeId();
  await pass(1_000, isVoting);
  owner.killDaemon();
  await pass(4_000);
  expect(await edited).toMatchObject({ timeout: 0 });
  owner.startDaemon();
  await pass(20_000);
  expect(await find(second)).toMatchObject({ state: "SUCCESS", attempt: 1 });
});

it("accepts a revision that the node has not heard of yet, and refuses an old one", async () => {
  const { second, third, edit, cutOff, join } = await startTask("plain");
  cutOff([third]);
  const { revision } = await edit(second, { name: "one" });
  join([third]);
  expect(await edit(third, { name: "two" }, [revision])).toMatchObject({ revision: 2 });
  await expect(edit(second, { name: "three" }, [0])).rejects.toMatchObject({
    code: "TASK_CHANGED",
  });
});

it("applies all of twenty edits that reach one node at once", async () => {
  const { second, id, ask, find } = await startTask("plain");
  const labels = Array.from({ length: 20 }, (_, index) => ({ [`label-${index}`]: "yes" }));
  await ask(second, (control) =>
    Promise.all(labels.map((label) => control.edit(id, { labels: label }))),
  );
  expect((await find(second)).labels).toEqual(Object.assign({}, ...labels));
});

it("is refused once a cancellation is decided", async () => {
  const { world, second, id, edit, pass } = await startTask("plain", { isDeaf: true });
  world.judge.tasks.of(id).isStopAsked = true;
  void second.ask((control) => control.cancel(id));
  await pass(300);
  await expect(edit(second, { name: "late" })).rejects.toMatchObject({
    code: "TRANSITION_ILLEGAL",
  });
});

it("refuses more time for a task that its timeout is already stopping", async () => {
  const { second, edit, find, pass } = await startTask("plain", { isDeaf: true, timeoutMs: 2_000 });
  await pass(1_500);
  await expect(edit(second, { timeoutMs: 60_000 })).rejects.toMatchObject({
    code: "TRANSITION_ILLEGAL",
  });
  expect(await find(second)).toMatchObject({ state: "RUNNING", timeout: 2 });
});

it("refuses a timeout that has passed, and names cancel", async () => {
  const { world, id, edit, find, pass } = await startTask("plain");
  await pass(5_000);
  for (const machine of world.machines) {
    await expect(edit(machine, { name: "late", timeoutMs: 2_000 })).rejects.toMatchObject({
      code: "FIELD_INVALID",
      details: { field: "timeout" },
      message: expect.stringContaining(`blanket cancel ${id.slice(0, 8)}`),
    });
  }
  await pass(20_000);
  expect(await find(world.machines[0])).toMatchObject({ state: "SUCCESS", name: null, timeout: 0 });
});

it("keeps the lease of a task that may run again", async () => {
  const { second, edit, find, pass } = await startTask("again", { runMs: 60_000 });
  await edit(second, { name: "leased" });
  await pass(65_000);
  expect(await find(second)).toMatchObject({ state: "SUCCESS", attempt: 1, name: "leased" });
});

it("survives a move of the voters", async () => {
  const scene = createScene(1, false, { machines: 4 });
  const { ask, pass } = scene;
  const [owner, ...others] = (await begin(scene)) as [Machine, ...Machine[]];
  const order = orderOf("plain", "order", { runMs: 100_000, tags: [owner.name] });
  const { id, voters } = (await ask(owner, (control) => control.submit(order, "user"))).task;
  const [lost, kept] = others.filter(({ name }) => voters.includes(name)) as [Machine, Machine];
  await pass(1_000);
  await ask(lost, (control) => control.edit(id, { name: "before" }));
  lost.killDaemon();
  await pass(85_000);
  const moved = await ask(kept, (control) => control.edit(id, { labels: { after: "move" } }));
  expect(moved.voters).not.toContain(lost.name);
  await pass(20_000);
  const ended = await ask(owner, (control) => control.find("before"));
  expect(ended).toMatchObject({ state: "SUCCESS", attempt: 1, labels: { after: "move" } });
  expect(scene.fault()).toBeUndefined();
});

it("keeps the task's permit", async () => {
  const { second, edit, find, ask, pass } = await startTask("single");
  const order = orderOf("single", "other");
  const { task } = await ask(second, (control) => control.submit(order, "user"));
  await edit(second, { name: "holder" });
  await pass(8_000);
  expect(await find(second, task.id)).toMatchObject({ state: "WAITING" });
  await pass(15_000);
  expect(await find(second, task.id)).toMatchObject({ state: "SUCCESS" });
});

it("does not fail the `require` of an owner that has missed it", async () => {
  const { owner, second, id, edit, ask, cutOff, join } = await startTask("plain");
  owner.files().write(id, "state", "1");
  cutOff([owner]);
  await edit(second, { name: "missed" });
  join([owner]);
  const saved = await ask(owner, (control) => control.checkpoint(id, "1", undefined, ["state"]));
  expect(saved).toMatchObject({ name: "missed", requires: ["checkpoint-files"], revision: 2 });
});
