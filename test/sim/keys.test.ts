/**
 * Goal: a key has one task, and one that can run, whatever became of those who decide about keys.
 * Method: simulated clusters of three that lose voters of the key space at the worst moments.
 */
import { describe, expect, it } from "vitest";

import type { Machine } from "./host/machine.ts";
import { createScene, orderOf, type Scene } from "./scene.ts";

/** Worlds of three machines that all have a type `plain`. */
const seeds = [9, 104, 64];

/** Clocks that are this far apart keep the founder the only one who decides about keys. */
const apartMs = 100_000;

async function begin(seed: number, clocksApartMs: number) {
  const scene = createScene(seed);
  const { machines } = scene.world;
  const [first, second, third] = machines;
  if (first === undefined || second === undefined || third === undefined) {
    throw new Error("the world is too small");
  }
  for (const [index, machine] of machines.entries()) {
    machine.clock.set(index * clocksApartMs);
    machine.startDaemon();
  }
  await scene.pass(60_000);
  return { scene, first, second, third };
}

/** Its disk is gone, and what it was is removed for good once the others take it for gone. */
async function lose(scene: Scene, machines: readonly Machine[], by: Machine): Promise<void> {
  for (const machine of machines) {
    scene.world.judge.voterLost(machine.nodeId());
    machine.cutPower();
    machine.loseDisk();
  }
  await scene.pass(60_000);
  for (const id of machines.flatMap((machine) => machine.lostIds())) {
    await scene.ask(by, (control) => control.removeNode(id));
  }
}

function submit(scene: Scene, machine: Machine, order: string, key: string) {
  return scene.ask(machine, (control) => control.submit(orderOf("plain", order, { key }), "test"));
}

/** The submissions that its tasks were made of, as a machine has them on disk. */
function ordersOn(machine: Machine): readonly string[] {
  const records = machine.disk().rows("task");
  return records.flatMap(([, { decided }]) => decided.spec.environment["ORDER"] ?? []);
}

describe("a submission under a key", () => {
  it("runs once without a quorum, if its key is optional", async () => {
    const { scene, first, second, third } = await begin(9, 0);
    const submitOptional = (order: string) =>
      scene.ask(third, (control) =>
        control.submit({ ...orderOf("plain", order, { key: order }), isKeyOptional: true }, "test"),
      );
    const keyed = await submitOptional("order-1");
    expect(keyed.task.key).toBe("order-1");
    for (const machine of [first, second]) machine.cutPower();
    await scene.pass(60_000);
    const { task } = await submitOptional("order-2");
    await scene.pass(30_000);
    expect([await submitOptional("order-1"), await submitOptional("order-2")]).toMatchObject([
      { created: false, task: { id: keyed.task.id } },
      { created: false, task: { id: task.id, key: null, state: "SUCCESS" } },
    ]);
  });

  it.each(seeds)(
    "runs where one voter accepted it, and decides alone later: world %i",
    async (seed) => {
      const { scene, first, second, third } = await begin(seed, 0);
      const { weather } = scene.world;
      const hasPromised = ({ disk }: Machine): boolean =>
        disk()
          .rows("register")
          .some(([, vote]) => vote.accepted === undefined);
      const answer = third.ask((control) =>
        control.submit(orderOf("plain", "order-1", { key: "key" }), "test"),
      );
      await scene.pass(5_000, () => hasPromised(first) || hasPromised(second));
      // One promise completes the quorum. It still arrives, but the Accept that follows does not.
      for (const { name } of [first, second]) weather.cut(third.name, name);
      await scene.pass(5_000, () => third.disk().rows("draft").length > 0);
      expect(third.disk().rows("draft")).toHaveLength(1);
      await lose(scene, [first, second], third);
      expect((await answer).task.state).toBe("HELD");
      await scene.pass(30_000);
      const { id } = (await answer).task;
      expect(await scene.ask(third, (control) => control.find(id))).toMatchObject({
        state: "SUCCESS",
      });
      expect(scene.fault()).toBeUndefined();
    },
  );

  // Of two tasks of one key either may be the one that is left: here it was the wrong one.
  it.each([95, 104])(
    "stands when another node decides about keys, which had not heard of it: world %i",
    async (seed) => {
      const { scene, first, second, third } = await begin(seed, apartMs);
      const { weather } = scene.world;
      scene.cutOff([third]);
      await submit(scene, second, "accepted", "key");
      await submit(scene, third, "too late", "key");
      scene.cutOff([second]);
      await lose(scene, [first], third);
      first.restorePower();
      first.startDaemon();
      scene.join([third]);
      await scene.pass(10_000);
      // It is there, and answers no question in time.
      scene.join([second]);
      for (const { name } of [first, third]) {
        weather.slow(name, second.name, 700);
        weather.slow(second.name, name, 700);
      }
      await scene.pass(30_000);
      await scene.rest();
      for (const machine of [first, second, third]) {
        expect(ordersOn(machine)).toEqual(["accepted"]);
      }
      expect(scene.fault()).toBeUndefined();
    },
  );

  it.each(seeds)(
    "is kept by a voter where another one waits for the same key: world %i",
    async (seed) => {
      const { scene, first, second, third } = await begin(seed, apartMs);
      const waits = (machine: Machine): boolean => machine.disk().rows("pending").length > 0;
      first.cutPower();
      for (const machine of [second, third]) {
        void machine.ask((control) =>
          control.submit(orderOf("plain", machine.name, { key: "key" }), "test"),
        );
      }
      await scene.pass(10_000, () => waits(second) && waits(third));
      await lose(scene, [first], third);
      const hasVoted = (): boolean => {
        const votes = second.disk().rows("register");
        return votes.some(([, { acceptedBallot }]) => acceptedBallot.node === third.nodeId());
      };
      await scene.pass(10_000, hasVoted);
      await lose(scene, [third], second);
      await scene.pass(30_000);
      const states = await scene.ask(second, (control) =>
        control.list({}, { limit: 10, offset: 0, newestFirst: false }),
      );
      expect(states.map(({ state }) => state)).toEqual(["SUCCESS"]);
    },
  );

  it.each(seeds)("waits for no other one whose task can't be read: world %i", async (seed) => {
    const { scene, first, second, third } = await begin(seed, apartMs);
    third.killDaemon();
    scene.cutOff([second]);
    const { task } = await submit(scene, first, "lost", "damaged");
    first.killDaemon();
    first.disk().damage("task", first.disk().rows("task", { from: task.id })[0]?.[0] ?? "");
    first.startDaemon();
    expect((await submit(scene, second, "waits", "damaged")).task.state).toBe("HELD");
    const other = await submit(scene, second, "runs", "sound");
    expect(other.task.state).toBe("HELD");
    scene.join([second]);
    await scene.pass(60_000);
    const { state } = await scene.ask(second, (control) => control.find(other.task.id));
    expect(state).toBe("SUCCESS");
  });
});
