import { votersOf } from "../../../src/core/record/record.ts";
import type { Machine } from "../host/machine.ts";
import { Finding } from "../judge/finding.ts";
import { orderOf, type Scene } from "../scene.ts";
import { begin, type Story } from "./story.ts";

/** With a quick network and quick disks, every delay is the protocol's own. */
async function beginQuick(scene: Scene): Promise<readonly Machine[]> {
  scene.world.weather.delayMs = () => 1;
  const machines = await begin(scene);
  for (const { disk } of machines) Object.assign(disk(), { syncMs: () => 1, directoryMs: () => 1 });
  return machines;
}

/** Checks that these machines store the task's end in time (I40). */
async function expectEnd(scene: Scene, id: string, machines: readonly Machine[], ms: number) {
  const unaware = () =>
    machines.find(({ disk }) => disk().get("task", id)?.decided.value.phase !== "CLOSED");
  await scene.pass(ms, () => unaware() === undefined);
  const late = unaware();
  if (late === undefined) return;
  const message = `${late.name} lacks the end of ${id} after ${ms} ms (I40)`;
  scene.world.judge.find(new Finding("liveness", message));
}

/** Tasks end at different times between two batches. The owner of the last ones dies at once. */
const bystanders: Story = {
  machines: 9,
  slots: 1,
  async tell(scene) {
    const machines = await beginQuick(scene);
    const [owner] = machines as [Machine];
    for (let round = 0; round < 6 && scene.fault() === undefined; round += 1) {
      const order = orderOf("plain", `order-${round}`, { runMs: 3_000 + 150 * round });
      const { id } = (await scene.ask(owner, (control) => control.submit(order, "user"))).task;
      await scene.pass(1_500);
      const record = owner.disk().get("task", id);
      const voters = machines.filter(({ nodeId }) => record && votersOf(record).includes(nodeId()));
      const waiter = machines.find((machine) => !voters.includes(machine)) as Machine;
      void waiter.ask((control) => control.wait(id, new AbortController().signal));
      await expectEnd(scene, id, [owner], 10_000);
      await expectEnd(scene, id, [...voters, waiter], 50);
      if (round >= 3) owner.killDaemon();
      await expectEnd(scene, id, machines, 950);
      owner.startDaemon();
      await scene.pass(30_000);
    }
    await scene.rest();
  },
};

/** Each daemon runs for a moment twice a second, as on a machine with too many of them (I41). */
const starved: Story = {
  machines: 5,
  async tell(scene) {
    const machines = await beginQuick(scene);
    const { judge, trace, weather } = scene.world;
    const connections = () => trace.counts().get("connected");
    const before = connections();
    for (let turn = 0; turn < 200; turn += 1) {
      // Messages queue up behind other work.
      if (turn === 40) weather.delayMs = () => 10_000;
      if (turn === 180) weather.delayMs = () => 1;
      for (const machine of machines) machine.freezeDaemon();
      await scene.pass(480);
      for (const machine of machines) machine.thawDaemon();
      await scene.pass(1);
    }
    await scene.pass(10_000);
    if (connections() !== before)
      judge.find(new Finding("liveness", "a slow node reconnected (I41)"));
    await scene.rest();
  },
};

export const loadStories: Readonly<Record<string, Story>> = { bystanders, starved };
