import type { Machine } from "../host/machine.ts";
import { Finding } from "../judge/finding.ts";
import { orderOf, type Scene } from "../scene.ts";
import { begin, type Story } from "./story.ts";

// Nothing is promised with a disk that was set back, or that two machines have. What is, is that it
// is noticed where others can be asked (docs/protocol.md).

/** Longest that a node may go on under an identity that is not its own any more. */
const noticedMs = 20_000;

/** Tasks come in everywhere, and nobody waits for what becomes of them. */
function submitSome({ world: { machines } }: Scene): void {
  for (const [index, machine] of machines.entries()) {
    const submission = orderOf("plain", `order-${index}`);
    machine.ask((control) => control.submit(submission, "user")).catch(() => undefined);
  }
}

/** A machine is set back to what was on its disk before its last starts. */
const restoredDisk: Story = {
  machines: 3,
  async tell(scene) {
    const { world, pass } = scene;
    const [, , third] = (await begin(scene)) as [Machine, Machine, Machine];
    const restore = third.disk().backUp();
    for (let starts = 1 + world.chance.below(3); starts > 0; starts -= 1) {
      third.killDaemon();
      third.startDaemon();
      await pass(10_000);
    }
    third.killDaemon();
    world.judge.voterLost(third.nodeId());
    restore();
    third.startDaemon();
    await pass(noticedMs);
    if (third.endReason() !== undefined) return;
    world.judge.find(new Finding("safety", `${third.name} goes on with votes that it took back`));
  },
};

/**
 * A machine is copied with its key while its daemon runs, or before it is started again. Whoever
 * has to stop comes back under another identity, and then all work together.
 */
const copiedDisk: Story = {
  machines: 4,
  async tell(scene) {
    const { world, pass } = scene;
    const { chance, judge, history, machines } = world;
    const [first, , original, copy] = machines as [Machine, Machine, Machine, Machine];
    for (const machine of machines) if (machine !== copy) machine.startDaemon();
    await pass(20_000);
    submitSome(scene);
    await pass(chance.float() * 1_000);
    history.hasTwins = true;
    if (chance.holds(0.5)) original.killDaemon();
    original.disk().backUp()(copy.disk());
    copy.takeKey(original.nodeId());
    const twins = chance.shuffled([original, copy]);
    for (const twin of twins) {
      twin.startDaemon();
      submitSome(scene);
      await pass(chance.float() * 5_000);
    }
    const areOver = () => twins.filter((twin) => twin.endReason() !== undefined);
    await pass(noticedMs, () => areOver().length > 0);
    if (areOver().length === 0) {
      judge.find(new Finding("safety", "two machines go on under one identity"));
    }
    for (const twin of areOver()) {
      twin.killDaemon();
      twin.loseKey();
      twin.startDaemon();
    }
    await pass(30_000);
    const nodes = await scene.ask(first, (control) => control.nodes());
    const alive = nodes.filter(({ state }) => state === "alive");
    if (alive.length === machines.length && areOver().length === 0) return;
    judge.find(new Finding("liveness", `${alive.length} of ${machines.length} are together again`));
  },
};

export const diskStories = { "restored-disk": restoredDisk, "copied-disk": copiedDisk };
