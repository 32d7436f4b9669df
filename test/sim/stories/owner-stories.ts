import type { Machine } from "../host/machine.ts";
import { orderOf, type Scene } from "../scene.ts";
import type { SimType } from "../types.ts";
import { begin, hasStarted, nowhere, voteOf, type Story } from "./story.ts";

/** A claim that is decided just now, and of which nothing is started yet. */
interface Claimed {
  readonly id: string;
  readonly owner: Machine;
  readonly others: readonly Machine[];
}

/** A task of that type, which runs until somebody ends it. */
async function claim(scene: Scene, type: SimType, runMs = 3_600_000): Promise<Claimed> {
  const { ask, pass } = scene;
  const machines = await begin(scene);
  const [first] = machines as [Machine, ...Machine[]];
  const submission = orderOf(type, "order", { tags: [nowhere], runMs, isDeaf: true });
  const { task } = await ask(first, (control) => control.submit(submission, "user"));
  await pass(2_000);
  void first.ask((control) => control.edit(task.id, { tags: [] }));
  const isOwner = (machine: Machine): boolean => machine.disk().rows("journal").length > 0;
  await pass(5_000, () => machines.some(isOwner));
  const owner = machines.find(isOwner);
  if (owner === undefined) throw new Error(`nobody claims ${task.id}`);
  return { id: task.id, owner, others: machines.filter((machine) => machine !== owner) };
}

/** Its node is cut off before any voter has granted a lease. */
const unleasedStart: Story = {
  machines: 3,
  async tell(scene) {
    const { owner } = await claim(scene, "again");
    scene.cutOff([owner]);
    await scene.pass(90_000);
  },
};

/** Its node is cut off while it runs, and it does not end when it is asked to. */
const lostOwner: Story = {
  machines: 3,
  async tell(scene) {
    const { owner } = await claim(scene, "again");
    await scene.pass(5_000, () => hasStarted(scene));
    scene.cutOff([owner]);
    await scene.pass(90_000);
  },
};

/**
 * One voter has long taken the owner for gone when it meets the other one, which gave a lease a
 * moment ago and was started anew since.
 */
const restartedVoter: Story = {
  machines: 3,
  async tell(scene) {
    const { pass, cutOff, join } = scene;
    const { owner, others } = await claim(scene, "again");
    const [away, witness] = others as [Machine, Machine];
    cutOff([away]);
    await pass(70_000);
    cutOff([owner]);
    join([away]);
    witness.killDaemon();
    witness.startDaemon();
    await pass(40_000);
  },
};

/**
 * Its directory takes long, and its node is cut off meanwhile. The others are about to let another
 * attempt follow, and one of them hears of the owner again before that is decided.
 */
const lateStart: Story = {
  machines: 3,
  async tell(scene) {
    const { world, pass, cutOff, join } = scene;
    const { machines, weather } = world;
    for (const machine of machines) machine.disk().directoryMs = () => 75_000;
    const { id, owner, others } = await claim(scene, "again");
    for (const machine of others) machine.disk().directoryMs = () => 1;
    cutOff([owner]);
    const [one, other] = others as [Machine, Machine];
    weather.slow(one.name, other.name, 300);
    weather.slow(other.name, one.name, 300);
    const letsFollow = (voter: Machine): boolean => voteOf(voter, id)?.accepted?.phase === "OPEN";
    await pass(70_000, () => others.some(letsFollow));
    const heir = letsFollow(one) ? one : other;
    cutOff([heir]);
    join([owner]);
    await pass(60_000, () => hasStarted(scene));
    cutOff([owner]);
    join([heir]);
    // It asks the voters what stands, and so has it decided.
    for (let second = 0; second < 12; second += 1) {
      heir.ask((control) => control.resume(id)).catch(() => undefined);
      await pass(1_000);
    }
  },
};

/** It ends while its daemon stands still, which then goes on after others have given it up. */
const lateEnd: Story = {
  machines: 3,
  async tell(scene) {
    const { owner } = await claim(scene, "forget", 10_000);
    await scene.pass(5_000, () => hasStarted(scene));
    owner.freezeDaemon();
    await scene.pass(70_000);
    owner.thawDaemon();
    await scene.pass(30_000);
  },
};

/**
 * The other voters decide a cancel, and the owner proposes its outcome before it hears of that. Of
 * two ballots in the same round, the owner's is the higher one.
 */
const cancelAtEnd: Story = {
  machines: 3,
  async tell(scene) {
    const { world, ask, pass } = scene;
    const machines = (await begin(scene)).toSorted((a, b) => (a.nodeId() < b.nodeId() ? -1 : 1));
    const [first, second, owner] = machines as [Machine, Machine, Machine];
    const submission = orderOf("plain", "order", { tags: [owner.name], runMs: 3_000 });
    const { task } = await ask(first, (control) => control.submit(submission, "user"));
    await pass(5_000, () => hasStarted(scene));
    await pass(2_000);
    for (const { name } of [first, second]) world.weather.slow(name, owner.name, 1_500);
    world.judge.tasks.of(task.id).isStopAsked = true;
    first.ask((control) => control.cancel(task.id)).catch(() => undefined);
    await pass(20_000);
  },
};

/** The power goes while it runs, and it must not run twice. */
const powerCut: Story = {
  machines: 1,
  async tell(scene) {
    const { owner } = await claim(scene, "plain");
    await scene.pass(5_000, () => hasStarted(scene));
    scene.world.history.hasLostRuns = true;
    owner.cutPower();
    await scene.rest();
  },
};

/** It ends, and users look at it while a slow disk is writing that down. */
const slowEnd: Story = {
  machines: 1,
  async tell(scene) {
    const { owner } = await claim(scene, "plain", 1_000);
    owner.disk().syncMs = () => 3_000;
    await scene.rest();
  },
};

/** Tasks are cancelled while their directories are made, and others come. */
const cancelledStarts: Story = {
  machines: 1,
  async tell(scene) {
    const { ask, pass, rest } = scene;
    const [only] = (await begin(scene)) as [Machine, ...Machine[]];
    const submit = async (order: string): Promise<string> => {
      const submission = orderOf("plain", order);
      return (await ask(only, (control) => control.submit(submission, "user"))).task.id;
    };
    only.disk().directoryMs = () => 2_000;
    for (const order of ["order-1", "order-2", "order-3"]) {
      const id = await submit(order);
      scene.world.judge.tasks.of(id).isStopAsked = true;
      await ask(only, (control) => control.cancel(id));
    }
    await pass(5_000);
    await submit("order-4");
    await rest();
  },
};

export const ownerStories = {
  "cancelled-starts": cancelledStarts,
  "unleased-start": unleasedStart,
  "lost-owner": lostOwner,
  "restarted-voter": restartedVoter,
  "late-start": lateStart,
  "late-end": lateEnd,
  "cancel-at-end": cancelAtEnd,
  "power-cut": powerCut,
  "slow-end": slowEnd,
};
