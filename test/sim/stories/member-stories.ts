import type { TaskRecord } from "../../../src/core/record/record.ts";
import { keySpace } from "../cluster.ts";
import type { Machine } from "../host/machine.ts";
import { Finding } from "../judge/finding.ts";
import { orderOf } from "../scene.ts";
import { begin, epochsOf, nowhere, submitWaiting, type Story } from "./story.ts";

/** Clocks that are this far apart keep the founder the only voter. */
const apartMs = 100_000;

/**
 * Keys get their tasks up to the moment in which others take their place beside the founder, and
 * are used again there while that one is away.
 */
const newKeyVoters: Story = {
  machines: 5,
  async tell(scene) {
    const { world, pass, cutOff } = scene;
    const { machines, judge, timeline } = world;
    for (const [index, machine] of machines.entries()) machine.clock.set(index * apartMs);
    const [founder] = (await begin(scene)) as [Machine, ...Machine[]];
    for (const machine of machines) machine.clock.set(0);
    world.weather.mishaps.areNewsLost = true;
    let keys = 0;
    while (epochsOf(founder, keySpace) < 2 && keys < 500) {
      keys += 1;
      const submission = orderOf("plain", `order-${keys}`, { key: `key-${keys}` });
      founder.ask((control) => control.submit(submission, "user")).catch(() => undefined);
      await pass(20);
    }
    const voters = founder.disk().get("task", keySpace)?.chain.at(-1)?.voters ?? [];
    const taught = machines.filter(
      (machine) => machine !== founder && voters.includes(machine.nodeId()),
    );
    cutOff(taught);
    const [asked] = taught as [Machine, ...Machine[]];
    for (let key = keys; key > keys - 60 && key > 0; key -= 1) {
      const submission = orderOf("plain", `again-${key}`, { key: `key-${key}` });
      asked
        .ask((control) => control.submit(submission, "user"))
        .then(
          ({ task }) => judge.told({ machine: asked, askedAt: timeline.now() }, task),
          () => undefined,
        );
    }
    await pass(20_000);
  },
};

/** A node that joins is asked for a task before it has met anybody. */
const newcomer: Story = {
  machines: 3,
  async tell({ world, ask, pass }) {
    const [first, second, late] = world.machines as [Machine, Machine, Machine];
    first.startDaemon();
    second.startDaemon();
    await pass(20_000);
    const submission = orderOf("plain", "order", { tags: [nowhere] });
    const { task } = await ask(first, (control) => control.submit(submission, "user"));
    late.startDaemon();
    for (let look = 0; look < 100; look += 1) {
      await pass(20);
      if (!late.isServing()) continue;
      late
        .ask((control) => control.find(task.id))
        .catch((error: unknown) => world.judge.refused(late, task.id, error));
    }
  },
};

/**
 * Votes for a task come too late, so that its maker gives it up and makes another one, of which the
 * voters hear nothing. An older task of that maker waits meanwhile.
 */
const lateVotes = (tags: readonly string[]): Story => ({
  machines: 3,
  async tell(scene) {
    const { world, ask, pass, rest } = scene;
    const { judge, timeline, weather } = world;
    const [maker, ...others] = (await begin(scene)) as [Machine, ...Machine[]];
    const waiting = orderOf("plain", "older", { tags: [nowhere] });
    const { task } = await ask(maker, (control) => control.submit(waiting, "user"));
    judge.accepted({ machine: maker, askedAt: timeline.now() }, task, "older");
    for (const { name } of others) weather.slow(name, maker.name, 900);
    void maker.ask((control) => control.submit(orderOf("plain", "newer", { tags }), "user"));
    await pass(500, () => others.every(({ disk }) => disk().rows("draft").length > 0));
    for (const { name } of others) weather.cut(maker.name, name);
    await pass(3_000);
    maker.killDaemon();
    weather.clear();
    await pass(30_000);
    maker.startDaemon();
    await pass(20_000);
    await ask(maker, (control) => control.edit(task.id, { tags: [] })).catch((error: unknown) => {
      judge.refused(maker, task.id, error);
      throw error;
    });
    await rest();
  },
});

/** A task comes in at the moment in which its node is cut off. */
const cutAtSubmit: Story = {
  machines: 3,
  async tell(scene) {
    const { judge, timeline, history } = scene.world;
    const [maker] = (await begin(scene)) as [Machine, ...Machine[]];
    scene.cutOff([maker]);
    history.disturbances.begin([maker.name]);
    const askedAt = timeline.now();
    const submission = orderOf("plain", "order");
    const { task } = await scene.ask(maker, (control) => control.submit(submission, "user"));
    judge.accepted({ machine: maker, askedAt }, task, "order");
    await scene.rest();
  },
};

/** Both said goodbye, and one comes back at another address: it has to look for the other. */
const newAddress: Story = {
  machines: 2,
  async tell(scene) {
    const { world, ask, pass, rest } = scene;
    const [first, second] = (await begin(scene)) as [Machine, Machine];
    for (const machine of [second, first]) {
      machine.stopDaemon(false);
      await pass(10_000);
    }
    second.startDaemon();
    await pass(1_000);
    world.network.move(first.name);
    first.startDaemon();
    await pass(1_000);
    const submission = orderOf("plain", "order", { tags: [nowhere] });
    await ask(second, (control) => control.submit(submission, "user"));
    await rest();
  },
};

/** A running node gets another address while its only peer is stopped, so it has to dial. */
const movedAlone: Story = {
  machines: 2,
  async tell(scene) {
    const { world, ask, pass, rest } = scene;
    const [stopped, moved] = (await begin(scene)) as [Machine, Machine];
    stopped.stopDaemon(false);
    await pass(10_000);
    world.network.move(moved.name);
    stopped.startDaemon();
    await pass(1_000);
    const submission = orderOf("plain", "order", { tags: [nowhere] });
    await ask(stopped, (control) => control.submit(submission, "user"));
    await rest();
  },
};

/** A node hears of a task while its disk is full, and nothing happens to that task afterwards. */
const unstoredNews: Story = {
  machines: 2,
  async tell(scene) {
    const [first, full] = (await begin(scene)) as [Machine, Machine];
    full.disk().fault = { isWritten: false, isUnreadable: false };
    await submitWaiting(scene, first);
    await scene.rest();
  },
};

/** The only voter dies just after it has accepted a key's task, and the origin loses its disk. */
const orphanedKey: Story = {
  machines: 2,
  async tell(scene) {
    const { world, ask, pass, rest } = scene;
    const [voter, origin] = (await begin(scene)) as [Machine, Machine];
    const askedAt = world.timeline.now();
    const submission = orderOf("plain", "order", { key: "key" });
    const answer = origin.ask((control) => control.submit(submission, "user"));
    const hasTask = () =>
      origin
        .disk()
        .rows("task")
        .some(([, { decided }]) => decided.spec.key);
    await pass(5_000, hasTask);
    voter.cutPower();
    const { task, created } = await ask(origin, () => answer);
    world.judge.accepted({ machine: origin, askedAt }, task, "order");
    if (!created) world.judge.find(new Finding("safety", "a new task is reported as a duplicate"));

    const lost = origin.nodeId();
    world.judge.voterLost(lost);
    origin.cutPower();
    origin.loseDisk();
    voter.restorePower();
    voter.startDaemon();
    await pass(60_000);
    await ask(voter, (control) => control.removeNode(lost));
    await rest();
  },
};

/** A newer Blanket has put something into a record that this one does not know. */
const newerRecord: Story = {
  machines: 3,
  async tell(scene) {
    const { world, ask, pass, rest } = scene;
    const [first] = (await begin(scene)) as [Machine];
    const submission = orderOf("plain", "order", { tags: [nowhere] });
    const { task } = await ask(first, (control) => control.submit(submission, "user"));
    await pass(2_000);
    const key = task.id;
    const record = first.disk().get("task", key);
    if (record === undefined) throw new Error(`${key} is not on disk`);
    first.killDaemon();
    first.disk().apply([{ kind: "put", table: "task", key, value: withMood(record) }]);
    first.startDaemon();
    await pass(20_000);
    await ask(first, (control) => control.edit(key, { tags: [] }));
    await rest();
    for (const { name, disk } of world.machines) {
      if (Object.hasOwn(disk().get("task", key) ?? {}, "mood")) continue;
      world.judge.find(new Finding("safety", `${name} drops what it does not know (F21)`));
    }
  },
};

function withMood(record: TaskRecord): TaskRecord {
  return Object.assign({}, record, { mood: "good" });
}

export const memberStories = {
  "newer-record": newerRecord,
  "new-address": newAddress,
  "moved-alone": movedAlone,
  "new-key-voters": newKeyVoters,
  "orphaned-key": orphanedKey,
  newcomer,
  "late-votes": lateVotes([]),
  "late-votes-elsewhere": lateVotes(["n2"]),
  "unstored-news": unstoredNews,
  "cut-at-submit": cutAtSubmit,
};
