import { beginning } from "../host/host-clock.ts";
import type { Machine } from "../host/machine.ts";
import { Finding } from "../judge/finding.ts";
import { orderOf, type Scene } from "../scene.ts";
import { definitionOf } from "../users/schedules.ts";
import { begin, lookClosely, submitWaiting, type Story } from "./story.ts";

const anHourMs = 3_600_000;

/** One clock is an hour ahead, and a task is due in ten minutes. */
const fastClock: Story = {
  machines: 3,
  async tell(scene) {
    const [fast] = (await begin(scene)) as [Machine, ...Machine[]];
    const notBefore = beginning + 600_000;
    const submission = orderOf("plain", "order", { notBefore });
    await scene.ask(fast, (control) => control.submit(submission, "user"));
    fast.killDaemon();
    fast.clock.set(anHourMs);
    fast.startDaemon();
    await scene.pass(20_000);
  },
};

/** By one clock alone a task has expired, and then the voters are asked what stands. */
const earlyExpiry: Story = {
  machines: 3,
  async tell(scene) {
    const [fast] = (await begin(scene)) as [Machine, ...Machine[]];
    const submission = orderOf("plain", "order", { expires: beginning + 600_000 });
    const id = await submitWaiting(scene, fast, submission);
    fast.killDaemon();
    fast.clock.set(anHourMs);
    fast.startDaemon();
    await scene.pass(5_000);
    lookClosely(fast, id);
    await scene.pass(10_000);
    await scene.rest();
  },
};

/** A task is edited where the clock is an hour ahead, and then runs where it is right. */
const editFromFuture: Story = {
  machines: 3,
  async tell(scene) {
    const [fast, other] = (await begin(scene)) as [Machine, Machine, Machine];
    const id = await submitWaiting(scene, fast);
    fast.clock.set(anHourMs);
    await scene.ask(fast, (control) => control.edit(id, { tags: [other.name] }));
    await scene.rest();
  },
};

const aMonthMs = 30 * 24 * anHourMs;

function findHarm({ world }: Scene, harm: string): void {
  world.judge.find(new Finding("safety", `another node's clock has ${harm} (I48)`));
}

/** Of two machines, the one that does not vote is slow. A schedule is created through it. */
const slowNeighbour: Story = {
  machines: 2,
  async tell(scene) {
    const [server, pi] = (await begin(scene)) as [Machine, Machine];
    pi.clock.set(-scene.world.chance.pick([anHourMs, aMonthMs]));
    await scene.pass(3_000);
    const earliest = server.clock.now() - 2_000;
    const definition = definitionOf("a", { when: "@every 4s", overlap: "allow" });
    await scene.ask(pi, (control) => control.setSchedule("job", { definition }, "a"));
    const show = () => scene.ask(server, (control) => control.schedule("job"));
    if (Date.parse((await show()).createdAt) < earliest)
      return findHarm(scene, "backdated a schedule");
    await scene.pass(15_000);
    if ((await show()).recentRuns.length < 3) return findHarm(scene, "stopped a schedule");
    pi.clock.set(0);
    await scene.ask(server, (control) => control.removeSchedule("job"));
    await scene.rest();
  },
};

/** Both machines stop, and one boots alone with a future date. */
const aloneInFuture: Story = {
  machines: 2,
  async tell(scene) {
    const [server, desk] = (await begin(scene)) as [Machine, Machine];
    const order = orderOf("plain", "order");
    const { task } = await scene.ask(server, (control) => control.submit(order, "queue orders"));
    await scene.pass(5_000);
    server.stopDaemon(false);
    await scene.pass(30_000, () => !server.hasDaemon());
    desk.killDaemon();
    desk.clock.set(aMonthMs);
    desk.startDaemon();
    await scene.pass(70_000);
    desk.clock.set(0);
    server.startDaemon();
    await scene.pass(15_000);
    if (server.disk().get("task", task.id) === undefined) return findHarm(scene, "deleted a task");
    await scene.rest();
  },
};

/** Nobody looks at a result for over a year. */
const aYearLater: Story = {
  machines: 3,
  async tell(scene) {
    const machines = await begin(scene);
    const [machine] = machines;
    const askedAt = scene.world.timeline.now();
    const order = orderOf("plain", "order");
    const { task } = await scene.ask(machine, (control) => control.submit(order, "user"));
    scene.world.judge.accepted({ machine, askedAt }, task, "order");
    await scene.pass(5_000);
    for (const { clock } of machines) clock.set(14 * aMonthMs);
    await scene.pass(70_000);
    await scene.rest();
  },
};

export const clockStories = {
  "a-year-later": aYearLater,
  "slow-neighbour": slowNeighbour,
  "alone-in-future": aloneInFuture,
  "fast-clock": fastClock,
  "early-expiry": earlyExpiry,
  "edit-from-future": editFromFuture,
};
