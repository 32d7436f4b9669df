import { beginning } from "../host/host-clock.ts";
import type { Machine } from "../host/machine.ts";
import { orderOf, type Scene } from "../scene.ts";
import { begin, epochsOf, lookClosely, submitWaiting, voteOf, type Story } from "./story.ts";

/** An edit that two of three decided; one of them loses its vote, and meets the third one. */
const damagedVote: Story = {
  machines: 3,
  async tell(scene) {
    const { ask, pass, cutOff, join } = scene;
    const [first, second, third] = (await begin(scene)) as [Machine, Machine, Machine];
    const id = await submitWaiting(scene, first);
    cutOff([second]);
    await ask(first, (control) => control.edit(id, { priority: 1 }));
    await pass(1_000);
    third.killDaemon();
    third.disk().damage("register", `${id}/0`);
    cutOff([first]);
    join([second]);
    third.startDaemon();
    await pass(20_000);
    second.ask((control) => control.edit(id, { priority: 2 })).catch(() => undefined);
    await pass(20_000);
  },
};

/** Whether one of them has voted for the first change of the task: with its asker that decides. */
function hasVoted(others: readonly Machine[], id: string): boolean {
  return others.some((voter) => voteOf(voter, id)?.accepted?.rev === 1);
}

/** The votes for a change reach disks, and word of them does not come back in time. */
async function decideUnheard(
  { world: { weather }, pass }: Scene,
  [first, ...others]: readonly Machine[],
  id: string,
  meanwhile: () => void = () => undefined,
): Promise<void> {
  if (first === undefined) return;
  await pass(2_000, () => hasVoted(others, id));
  for (const { name } of others) weather.cut(name, first.name);
  meanwhile();
  await pass(1_500);
  for (const { name } of others) weather.mend(name, first.name);
  await pass(20_000);
}

/** Lets a task run on that machine alone, and nobody waits for the answer. */
function editTo(
  { world: { judge } }: Scene,
  asked: Machine,
  id: string,
  name: string,
  revisions?: readonly number[],
): void {
  const edit = { environment: { EDIT: "edit" }, tags: [name] };
  asked
    .ask((control) => control.edit(id, edit, revisions))
    .then(
      (task) => judge.edited(asked, task, "edit"),
      (error: unknown) => judge.editRefused(asked, id, "edit", error),
    );
}

const unheardEdit: Story = {
  machines: 3,
  async tell(scene) {
    const machines = (await begin(scene)) as [Machine, Machine, Machine];
    const [first, second] = machines;
    const id = await submitWaiting(scene, first);
    editTo(scene, first, id, "n2");
    await decideUnheard(scene, machines, id, () => lookClosely(second, id));
  },
};

/** The same where the voters' daemons die before they can tell. */
const dyingVoters: Story = {
  machines: 3,
  async tell(scene) {
    const { pass } = scene;
    const [first, ...others] = (await begin(scene)) as [Machine, ...Machine[]];
    const id = await submitWaiting(scene, first);
    editTo(scene, first, id, "n2");
    await pass(2_000, () => hasVoted(others, id));
    for (const voter of others) voter.killDaemon();
    await pass(5_000);
    for (const voter of others) voter.startDaemon();
    await pass(5_000);
    for (const voter of others) lookClosely(voter, id);
    await pass(20_000);
  },
};

/** An edit is decided, and its node dies before it knows: what it brought is in the votes alone. */
const dyingEditor: Story = {
  machines: 3,
  async tell(scene) {
    const { world, ask, pass, rest } = scene;
    const [first, ...others] = (await begin(scene)) as [Machine, ...Machine[]];
    const notBefore = beginning + world.timeline.now() + 5_000;
    const submission = orderOf("plain", "order", { notBefore });
    const { task } = await ask(first, (control) => control.submit(submission, "user"));
    await pass(1_000);
    editTo(scene, first, task.id, "n2");
    await pass(2_000, () => hasVoted(others, task.id));
    first.killDaemon();
    await pass(10_000);
    await rest();
  },
};

/** The vote that an edit needs is asked for twice, and only the second answer comes back. */
const repeatedVote: Story = {
  machines: 3,
  async tell(scene) {
    const { world, pass } = scene;
    const { mishaps } = world.weather;
    const [first, second, third] = (await begin(scene)) as [Machine, Machine, Machine];
    const id = await submitWaiting(scene, first);
    third.killDaemon();
    world.weather.slow(first.name, second.name, 300);
    editTo(scene, first, id, second.name, [0]);
    await pass(2_000, () => hasVoted([first], id));
    mishaps.repeated = 1;
    await pass(2_000, () => hasVoted([second], id));
    mishaps.repeated = 0;
    mishaps.lost = 1;
    await pass(100);
    mishaps.lost = 0;
    await pass(10_000);
  },
};

const unheardPause: Story = {
  machines: 3,
  async tell(scene) {
    const { judge } = scene.world;
    const machines = (await begin(scene)) as [Machine, Machine, Machine];
    const [first] = machines;
    const id = await submitWaiting(scene, first);
    first
      .ask((control) => control.pause(id))
      .then(
        (task) => judge.paused(first, task),
        () => undefined,
      );
    await decideUnheard(scene, machines, id);
  },
};

/** A task is edited just when it is due, and its node hears of that while it claims the task. */
const editAtClaim: Story = {
  machines: 3,
  async tell(scene) {
    const { ask, pass, world } = scene;
    const { judge, timeline, weather } = world;
    const [first, second, third] = (await begin(scene)) as [Machine, Machine, Machine];
    for (const { clock } of world.machines) clock.set(0);
    const dueAt = timeline.now() + 5_000;
    const notBefore = beginning + dueAt;
    const submission = orderOf("plain", "order", { tags: [second.name], notBefore });
    const { task } = await ask(first, (control) => control.submit(submission, "user"));
    for (const { name } of [first, third]) weather.slow(name, second.name, 300);
    await pass(dueAt - timeline.now() - 100);
    const edit = { environment: { EDIT: "edit" } };
    judge.edited(first, await ask(first, (control) => control.edit(task.id, edit)), "edit");
    await pass(10_000);
  },
};

/** A task is removed while one machine is away, which then comes back with it. */
const unheardRemoval: Story = {
  machines: 3,
  async tell(scene) {
    const { world, ask, cutOff, join, rest } = scene;
    const [first, , third] = (await begin(scene)) as [Machine, Machine, Machine];
    const id = await submitWaiting(scene, first);
    cutOff([third]);
    const facts = world.judge.tasks.of(id);
    facts.isStopAsked = true;
    facts.isRemovalAsked = true;
    await ask(first, (control) => control.remove(id));
    facts.isRemoved = true;
    join([third]);
    await rest();
  },
};

/** A first claim reaches one voter, and its node is started anew and claims again. */
const repeatedClaim: Story = {
  machines: 3,
  async tell(scene) {
    const { world, pass } = scene;
    const { weather } = world;
    const [first, second, third] = (await begin(scene)) as [Machine, Machine, Machine];
    weather.cut(second.name, third.name);
    const submission = orderOf("plain", "order", { tags: [second.name] });
    void first.ask((control) => control.submit(submission, "user"));
    const isClaimed = (): boolean =>
      first
        .disk()
        .rows("register")
        .some(([, vote]) => vote.accepted?.phase === "CLAIMED");
    await pass(3_000, isClaimed);
    second.killDaemon();
    weather.mend(second.name, third.name);
    second.startDaemon();
    await pass(20_000);
  },
};

/** A voter that was away for long is replaced, and comes back where nobody has told of it. */
const replacedVoter: Story = {
  machines: 4,
  async tell(scene) {
    const { world, pass, cutOff } = scene;
    const [first] = (await begin(scene)) as [Machine, ...Machine[]];
    const id = await submitWaiting(scene, first);
    const voters = voteOf(first, id)?.voters ?? [];
    const [left, gone] = voters
      .slice(1)
      .map((voter) => world.machines.find((machine) => machine.hasBeen(voter))) as [
      Machine,
      Machine,
    ];
    gone.cutPower();
    await pass(100_000, () => epochsOf(first, id) > 1);
    cutOff([left, gone]);
    gone.restorePower();
    gone.startDaemon();
    await pass(20_000);
    for (const machine of [first, left]) {
      machine.ask((control) => control.edit(id, { tags: [machine.name] })).catch(() => undefined);
    }
    await pass(20_000);
  },
};

/** The only key voter returns as a new node, with a task whose key has been used again. */
const keyUsedTwice: Story = {
  machines: 2,
  async tell(scene) {
    const { world, ask, pass, cutOff, join } = scene;
    const [founder, other] = (await begin(scene)) as [Machine, Machine];
    const order = orderOf("plain", "order", { key: "key" });
    const formerId = founder.nodeId();
    cutOff([founder]);
    await submitWaiting(scene, founder, order);
    founder.killDaemon();
    founder.loseKey();
    world.judge.voterLost(formerId);
    await pass(60_000);
    await ask(other, (control) => control.removeNode(formerId));
    await pass(60_000);
    await submitWaiting(scene, other, order);
    join([founder]);
    founder.startDaemon();
    await scene.rest();
  },
};

export const voterStories = {
  "damaged-vote": damagedVote,
  "unheard-edit": unheardEdit,
  "dying-voters": dyingVoters,
  "dying-editor": dyingEditor,
  "repeated-vote": repeatedVote,
  "unheard-pause": unheardPause,
  "edit-at-claim": editAtClaim,
  "unheard-removal": unheardRemoval,
  "repeated-claim": repeatedClaim,
  "replaced-voter": replacedVoter,
  "key-used-twice": keyUsedTwice,
};
