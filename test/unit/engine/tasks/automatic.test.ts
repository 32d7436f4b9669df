/** `last` is never a task that Blanket made by itself. Whole engines in virtual time. */
import { expect, test } from "vitest";

import { resolveId } from "../../../../src/cli/actions/task-ids.ts";
import type { Client } from "../../../../src/client/client.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";

async function start() {
  const channels = { ops: { kind: "task", type: "plain" } } as const;
  const cluster = await startGroupCluster(["rabbit"], { channels });
  async function tasks({ limit, reverseSort, ...filter }) {
    const page = { limit, offset: 0, newestFirst: reverseSort };
    return cluster.at((control) => control.list(filter, page));
  }
  return { ...cluster, last: () => resolveId({ tasks } as unknown as Client, "last") };
}

test("not a cleanup or a channel's task", async () => {
  const cluster = await start();
  await cluster.apply("mig", 'command = "migrate"\n[cleanup]\ncommand = "undo"');
  cluster.script["migrate"] = { exits: [1] };
  const task = await cluster.submit({ type: "mig", notify: { on: ["failure"], to: ["ops"] } });
  await cluster.pass(10_000);
  expect(await cluster.list({})).toHaveLength(3);
  expect(await cluster.last()).toBe(task.id);
  await cluster.retry((await cluster.find(task)).cleanups[0]);
  expect(await cluster.last()).toBe(task.id);
  expect(await cluster.list({ automatic: true })).toHaveLength(3);
});

test("a tick only if nothing was submitted, but a run that a user started or retried", async () => {
  const cluster = await start();
  await cluster.apply("job", 'command = "job"\n[[schedule]]\nname = "often"\nwhen = "@every 1m"');
  const tick = await cluster.started("job");
  expect(await cluster.last()).toBe(tick.id);
  await cluster.pass(1_000);
  const retried = await cluster.retry(tick);
  await cluster.pass(130_000);
  expect(await cluster.last()).toBe(retried.id);
  const [run] = await cluster.at((control) => control.runSchedule("often", "test"));
  await cluster.pass(130_000);
  expect(await cluster.last()).toBe(run.id);
});
