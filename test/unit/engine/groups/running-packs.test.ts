/**
 * Goal: the views of every node follow a running pack, and no decision does.
 * Method: whole engines in virtual time. The test writes the report of a pack that hangs.
 */
import { expect, test } from "vitest";

import { reportName } from "../../../../src/core/pack/report.ts";
import { range, startGroupCluster, trio } from "../../../support/group-cluster.ts";

async function startPack(submit) {
  const cluster = await startGroupCluster();
  cluster.script["work"] = { runMs: 600_000 };
  const group = await submit(cluster);
  const { id, node: owner } = await cluster.started("work");
  async function note(...lines: readonly unknown[]): Promise<void> {
    for (const line of lines)
      cluster.machines[owner].files().append(id, reportName, `${JSON.stringify(line)}\n`);
    await cluster.pass(2_000);
  }
  async function states(name?: string): Promise<string> {
    const { members } = await cluster.at((control) => control.members(group.id, {}), name);
    return members.map(({ state }) => state).join(" ");
  }
  return { ...cluster, group, owner, note, states };
}

const untilThird = [[1, 2, 3, 4], 0, ["s", 1, 0, 0], 1, ["f", 1, 0, 0], 2];

test("every node shows the items of the current attempt, also after a restart", async () => {
  const { group, owner, note, states, find, machines, start, pass, until, runs } = await startPack(
    ({ job }) => job("work", { ...range(4, { pack: 4 }), onLost: "rerun" }),
  );
  await note(...untilThird);
  for (const name of trio) expect(await states(name)).toBe("SUCCESS ERROR RUNNING WAITING");
  for (const name of trio) {
    machines[name].killDaemon();
    await start(name);
    await pass(5_000);
    expect((await find(group, name)).reason).toBe("1 succeeded, 1 failed, 1 running, 1 waiting");
  }
  machines[owner].cutPower();
  await pass(60_000);
  await until("the pack runs again", async () => runs[1]);
  expect(await states()).toBe("WAITING WAITING WAITING WAITING");
});

test("a step counts an item before its retry as waiting, and stops for no live failure", async () => {
  const { group, note, step, members } = await startPack(({ workflow }) =>
    workflow('[steps.work]\ncommand = "work"\npack = 4\narray = "1-4"\nmax_failures = 1', {
      environment: { LABEL: "work" },
    }),
  );
  await note(...untilThird, ["f", 1, 0, 0, { willRetry: true }], 3, ["s", 1, 0, 0]);
  expect(await step(group, "work")).toMatchObject({
    state: "RUNNING",
    counts: { succeeded: 2, failed: 1, running: 0, waiting: 1 },
  });
  expect(await members(group)).toMatchObject([{ state: "RUNNING", progress: 75 }]);
});

test("nodes agree on a pack whose node is unreachable, whatever they last heard", async () => {
  const { group, owner, note, states, find, machines, start, pass } = await startPack(({ job }) =>
    job("work", range(4, { pack: 4 })),
  );
  await note(...untilThird);
  const [stays, restarts] = trio.filter((name) => name !== owner);
  machines[owner].killDaemon();
  machines[restarts].killDaemon();
  await start(restarts);
  await pass(30_000);
  expect(await states(stays)).toBe(await states(restarts));
  expect((await find(group, stays)).group).toMatchObject({ succeeded: 0, failed: 0 });

  await start(owner);
  await pass(10_000);
  expect(await states(stays)).toBe("SUCCESS ERROR RUNNING WAITING");
});

test("a pack without a quorum shows no progress, which ends when its command does", async () => {
  const { owner, note, states, machines, pass } = await startPack(({ job }) =>
    job("work", range(4, { pack: 4 })),
  );
  await note(...untilThird);
  for (const name of trio) if (name !== owner) machines[name].killDaemon();
  await pass(30_000);
  expect(await states(owner)).toBe("HELD HELD HELD HELD");
});
