import type { Machine } from "../host/machine.ts";
import { Finding } from "../judge/finding.ts";
import { orderOf } from "../scene.ts";
import { begin, type Story } from "./story.ts";

function restart(machine: Machine, hasAccounts: boolean): void {
  machine.killDaemon();
  machine.hasAccounts = hasAccounts;
  machine.startDaemon();
}

/** Two nodes are cut off while the others record isolation. One of them then loses the setting. */
const openBehindPartition: Story = {
  machines: 5,
  async tell(scene) {
    const { world, pass, ask } = scene;
    const [first, second, third, away, open] = world.machines;
    for (const machine of [second, third, away, open]) machine.hasAccounts = true;
    // These three become the voters of the key space.
    for (const machine of [first, second, third]) machine.startDaemon();
    await pass(15_000);
    await begin(scene);
    scene.cutOff([away, open]);
    restart(open, false);
    restart(first, true);
    await pass(20_000);
    const order = { ...orderOf("plain", "order"), person: { account: "ann" } };
    await ask(first, (control) => control.submit(order, "user"));
    scene.join([away, open]);
    await pass(30_000);
    if (open.endReason() !== "accounts-required")
      return world.judge.find(new Finding("safety", `${open.name} stays without accounts`));
    restart(open, true);
    restart(second, false);
    await pass(5_000);
    restart(second, true);
    await scene.rest();
  },
};

export const isolationStories = { "open-behind-partition": openBehindPartition };
