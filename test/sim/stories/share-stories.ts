import type { Machine } from "../host/machine.ts";
import { Finding } from "../judge/finding.ts";
import { orderOf } from "../scene.ts";
import { begin, type Story } from "./story.ts";

const owners = ["one", "two", "three"];
const runMs = 2_000;

/**
 * Three owners submit a backlog, one after the other, and later a daemon restarts. Each must get a
 * slot within two rounds, which allows for a restarted node that has forgotten the turns (I38).
 */
function backlogs(machines: number, slots: number): Story {
  return {
    machines,
    slots,
    async tell(scene) {
      const [first] = (await begin(scene)) as [Machine];
      const length = 12 * machines * slots;
      const succeeded = (owner: string) =>
        scene.ask(first, async (control) =>
          control.count({ owners: [owner], states: ["SUCCESS"] }),
        );
      async function expectProgress(): Promise<void> {
        const before = new Map<string, number>();
        for (const owner of owners) before.set(owner, await succeeded(owner));
        await scene.pass((2 * owners.length + 1) * runMs);
        for (const [owner, count] of before) {
          if ((await succeeded(owner)) > count) continue;
          scene.world.judge.find(new Finding("liveness", `the owner ${owner} starves (I38)`));
        }
      }
      for (const owner of owners) {
        const orders = Array.from({ length }, (_, index) =>
          orderOf("plain", `${owner}-${index}`, { runMs, owner }),
        );
        await scene.ask(first, (control) =>
          Promise.all(orders.map((order) => control.submit(order, "user"))),
        );
      }
      await expectProgress();
      if (scene.fault() !== undefined) return;
      first.killDaemon();
      first.startDaemon();
      await scene.pass(60_000, () => first.isServing());
      await expectProgress();
      await scene.rest();
    },
  };
}

export const shareStories: Readonly<Record<string, Story>> = {
  "shared-slot": backlogs(1, 1),
  "shared-cluster": backlogs(3, 1),
};
