import type { Machine } from "../host/machine.ts";
import { orderOf, type Scene } from "../scene.ts";
import {
  begin,
  epochsOf,
  hasStarted,
  lookClosely,
  submitWaiting,
  voteOf,
  type Story,
} from "./story.ts";

// Voters are replaced while an attempt runs.

/** A task that, once started, runs until somebody ends it. */
interface Waiting {
  readonly id: string;
  /** The first one has made it, and is the first to look after it. */
  readonly voters: readonly [Machine, Machine, Machine];
  readonly others: readonly Machine[];
}

async function submitEndless(scene: Scene, type: "again" | "plain"): Promise<Waiting> {
  const machines = await begin(scene);
  const [first] = machines as [Machine, ...Machine[]];
  const id = await submitWaiting(scene, first, orderOf(type, "order", { runMs: 3_600_000 }));
  const ids = voteOf(first, id)?.voters ?? [];
  const voters = machines.filter((machine) => ids.includes(machine.nodeId()));
  const others = machines.filter((machine) => !voters.includes(machine));
  return { id, voters: voters as [Machine, Machine, Machine], others };
}

/** The first attempt starts on that machine; the next one may anywhere. */
async function startOn(scene: Scene, owner: Machine, id: string): Promise<void> {
  const { world, ask, pass } = scene;
  const others = world.machines.filter((machine) => machine !== owner);
  for (const other of others) await ask(other, (control) => control.cordon(other.name, true));
  await ask(owner, (control) => control.edit(id, { tags: [] }));
  await pass(10_000, () => hasStarted(scene));
  for (const other of others) await ask(other, (control) => control.cordon(other.name, false));
}

/**
 * Two of three voters are new when the owner's daemon dies, and its command goes on. An operator
 * removes that node at once, so that nothing but leases is waited for.
 */
const newVoters: Story = {
  machines: 5,
  async tell(scene) {
    const { pass } = scene;
    const { id, voters } = await submitEndless(scene, "again");
    const [mover, owner, gone] = voters;
    await startOn(scene, owner, id);
    // With such a clock it is not made a voter again.
    owner.clock.set(100_000);
    gone.killDaemon();
    await pass(100_000, () => epochsOf(mover, id) > 1);
    owner.killDaemon();
    await pass(2_000);
    mover.ask((control) => control.removeNode(owner.name)).catch(() => undefined);
    await pass(30_000);
  },
};

/**
 * A voter that has just given a lease is the only one to vote for a move. The other two decide that
 * the claim stands, and one of them has long taken the owner for gone when the first one is back.
 */
const failedMove: Story = {
  machines: 4,
  async tell(scene) {
    const { world, pass, cutOff, join } = scene;
    const { id, voters, others } = await submitEndless(scene, "again");
    const [mover, witness, away] = voters;
    const [owner] = others as [Machine];
    await startOn(scene, owner, id);
    cutOff([away]);
    world.weather.slow(mover.name, witness.name, 100);
    await pass(120_000, () => voteOf(mover, id)?.accepted?.phase === "MOVED");
    mover.killDaemon();
    cutOff([owner]);
    join([away]);
    // A daemon that starts looks for the others at once.
    witness.killDaemon();
    witness.startDaemon();
    await pass(2_000);
    lookClosely(away, id);
    await pass(2_000);
    mover.startDaemon();
    await pass(30_000);
  },
};

/** A running task is cancelled through its new voters. */
const movedClaim: Story = {
  machines: 4,
  async tell(scene) {
    const { pass } = scene;
    const { id, voters } = await submitEndless(scene, "plain");
    const [mover, owner, gone] = voters;
    await startOn(scene, owner, id);
    gone.killDaemon();
    await pass(100_000, () => epochsOf(mover, id) > 1);
    await pass(2_000);
    scene.world.judge.tasks.of(id).isStopAsked = true;
    mover.ask((control) => control.cancel(id)).catch(() => undefined);
    await scene.rest();
  },
};

export const moveStories = {
  "new-voters": newVoters,
  "failed-move": failedMove,
  "moved-claim": movedClaim,
};
