/**
 * Goal: what needs a node that is away, or does not answer, says so, and keeps the rest from
 * nobody.
 * Method: whole engines in virtual time, of which badger alone has a task type.
 */
import { beforeEach, expect, it } from "vitest";

import { environmentOf } from "../../../sim/host/program.ts";
import { startVirtualCluster, type VirtualCluster } from "../../../support/virtual-cluster.ts";

let cluster: VirtualCluster<"rabbit" | "otter" | "badger">;

beforeEach(async () => {
  const types = ["plain"] as const;
  cluster = await startVirtualCluster({
    rabbit: { types },
    otter: { types },
    badger: { types: ["plain", "picky"] },
  });
});

it("a node that is away can't be told to take no work, and that is what is said", async () => {
  cluster.machines.badger.killDaemon();
  await cluster.sees("rabbit", "badger", "dead");
  await cluster.pass(240_000);
  await expect(cluster.ask("rabbit", (control) => control.cordon("badger", true))).rejects.toThrow(
    /^badger has been unreachable for 4m; try again when it is back\.$/,
  );
});

it("task types are listed though the only node that has one does not answer", async () => {
  cluster.machines.badger.freezeDaemon();
  const types = await cluster.ask("rabbit", (control) => control.types());
  expect(types).toMatchObject([
    { name: "picky", digest: "picky", problems: [], nodes: { badger: "picky" } },
    { name: "plain" },
  ]);
});

it.each([
  { action: "cancel", answer: /^HELD$/ },
  { action: "remove", answer: /2 of its 3 voters are unreachable.*rm --force/ },
] as const)("$action is answered where voters go while the command ends", async (one) => {
  const { rabbit, otter, badger } = cluster.machines;
  const deaf = environmentOf(600_000, [0], true);
  const { id } = await cluster.submit("rabbit", 0, { environment: deaf });
  await cluster.reaches("rabbit", id, "RUNNING");
  let answer: string | undefined;
  rabbit
    .ask((control) => control[one.action](id))
    .then(
      ({ state }) => (answer = state),
      (error: unknown) => (answer = String(error)),
    );
  await cluster.pass(300);
  otter.killDaemon();
  badger.killDaemon();
  expect(await cluster.until("it is answered", async () => answer)).toMatch(one.answer);
});

it("nobody waits for a node that was removed for good", async () => {
  const { id } = await cluster.submit("badger", 600_000);
  await cluster.reaches("rabbit", id, "RUNNING");
  cluster.machines.badger.cutPower();
  await cluster.sees("rabbit", "badger", "dead");
  await cluster.ask("rabbit", (control) => control.removeNode("badger"));
  await cluster.pass(5_000);
  const task = await cluster.ask("rabbit", (control) => control.find(id));
  expect(task.state).toBe("LOST");
});

const follow = { streams: ["stdout"], from: { stdout: 0, stderr: 0 }, follow: true } as const;

async function followAfterDeath(onLost: "hold" | "rerun", request = {}) {
  const { id } = await cluster.submit("badger", 20_000, { onLost });
  const { node } = await cluster.reaches("rabbit", id, "RUNNING");
  expect(node).toBe("badger");
  cluster.machines.badger.cutPower();
  return cluster.ask("rabbit", async (control) =>
    Array.fromAsync(
      await control.logBytes(id, { ...follow, ...request }, new AbortController().signal),
    ),
  );
}

it.each([{}, { tailLines: 5 }, { tailBytes: 5 }, { from: { ...follow.from, attempt: 1 } }])(
  "a new follower waits for the next attempt of a rerun task whose node has died: %j",
  async (request) => {
    const events = await followAfterDeath("rerun", request);
    expect(events.at(-1)).toMatchObject({ kind: "end", state: "SUCCESS" });
  },
);

it("a follower that reconnects after the rerun has ended gets its end", async () => {
  const { id } = await cluster.submit("badger", 20_000, { onLost: "rerun" });
  await cluster.reaches("rabbit", id, "RUNNING");
  cluster.machines.badger.cutPower();
  await cluster.reaches("rabbit", id, "SUCCESS");
  const request = { ...follow, from: { ...follow.from, attempt: 1 } };
  const events = await cluster.ask("rabbit", async (control) =>
    Array.fromAsync(await control.logBytes(id, request, new AbortController().signal)),
  );
  expect(events.at(-1)).toMatchObject({ kind: "end", state: "SUCCESS" });
});

it.each([
  ["hold", {}],
  ["rerun", { attempt: 1 }],
  ["rerun", { follow: false }],
] as const)(
  "a reader that no later attempt can serve is refused: %s %j",
  async (onLost, request) => {
    await expect(followAfterDeath(onLost, request)).rejects.toMatchObject({ code: "NODE_AWAY" });
  },
);
