/**
 * Goal: one wrong clock neither stops nor backdates the schedules of another node.
 * Method: whole engines in virtual time. The server is the only voter, and has the right time.
 */
import { expect, test } from "vitest";

import { definitionOf } from "../../../sim/users/schedules.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";

const [second, minute, day] = [1_000, 60_000, 86_400_000];

async function start(names = ["server", "pi"]) {
  const cluster = await startGroupCluster(names);
  const { ask, pass, runs } = cluster;
  return {
    ...cluster,
    set: (node: string, fields) =>
      ask(node, (c) => c.setSchedule("job", { definition: definitionOf("a", fields) }, "test")),
    show: (node = "server") => ask(node, (control) => control.schedule("job")),
    async runsIn(ms: number): Promise<number> {
      const before = runs.length;
      await pass(ms);
      return runs.length - before;
    },
  };
}

test.each([-40 * minute, -30 * day, 30 * day])(
  "a schedule keeps its pace beside a clock that is off by %d ms: alive, dead and removed",
  async (offsetMs) => {
    const { set, show, machines, runsIn, ask, pass } = await start();
    await set("server", { when: "@every 10s", catchUp: "none" });
    machines.pi.clock.set(offsetMs);
    await pass(5 * second);
    expect(await runsIn(20 * second)).toBe(2);
    expect(await show("pi")).toMatchObject({ cause: null, lastSuccessAt: expect.any(String) });
    machines.pi.killDaemon();
    expect(await runsIn(20 * second)).toBe(2);
    await ask("server", (control) => control.removeNode("pi"));
    expect(await runsIn(20 * second)).toBe(2);
    expect(await show()).toMatchObject({ cause: null, skipped: [] });
  },
);

test.each([
  ["server", -30 * day],
  ["pi", -30 * day],
  ["pi", 30 * day],
])("a schedule added through %s begins now, with the pi off by %d ms", async (node, offsetMs) => {
  const { set, show, machines, runsIn, pass } = await start();
  machines.pi.clock.set(offsetMs);
  await pass(3 * second);
  await set(node, { when: "@daily", catchUp: "all", catchUpWindowMs: 0 });
  machines.pi.clock.set(0);
  expect(await runsIn(20 * second)).toBe(0);
  expect((await show()).next[0]).toMatch(/^2026-11-25T00:00/);
});

test("a type file that is applied through a slow clock backdates no tick", async () => {
  const { apply, machines, pass, show } = await start(["pi", "server", "desk"]);
  machines.pi.clock.set(-30 * day);
  await apply("nightly", 'command = "a"\n[[schedule]]\nname = "job"\nwhen = "@daily"');
  await pass(5 * second);
  expect(await show()).toMatchObject({ recentRuns: [], skipped: [] });
});

test.each(["a", "b"])("no tick is missed if %s is fast, and the third voter dies", async (fast) => {
  const { set, show, machines, pass } = await start(["a", "b", "c"]);
  await set("a", { when: "@every 10s", catchUp: "none", overlap: "allow" });
  machines[fast].clock.set(40 * minute);
  machines.c.killDaemon();
  await pass(35 * second);
  expect(await show("a")).toMatchObject({ recentRuns: { length: 3 }, skipped: [] });
});
