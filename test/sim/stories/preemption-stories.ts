import type { Machine } from "../host/machine.ts";
import { environmentOf } from "../host/program.ts";
import { gpuShare } from "../judge/capacity-rule.ts";
import { Finding } from "../judge/finding.ts";
import { orderOf, type Scene } from "../scene.ts";
import { begin, type Story } from "./story.ts";

/** Only a preemption ends such a task before the story does. */
const endless = { runMs: 3_600_000, preemptible: true, owner: "ann" };

/** Preemptible tasks hold every card. Each ordinary task stops no more of them than it needs. */
const preemptedCluster: Story = {
  machines: 3,
  slots: 3,
  async tell(scene) {
    const { chance, judge } = scene.world;
    const machines = await begin(scene);
    for (let index = 0; index < 8; index += 1) {
      const more = { ...endless, isDeaf: chance.holds(0.3), resources: { gpus: 1 } };
      await submit(scene, chance.pick(machines), `idle-${index}`, more);
    }
    for (const [index, resources] of [{ gpus: 1 }, { gpus: 2 }, gpuShare(400)].entries()) {
      await scene.pass(5_000);
      const more = { owner: chance.pick(["ann", "bob"]), resources };
      const id = await submit(scene, chance.pick(machines), `urgent-${index}`, more);
      await expectStart(scene, id, 20_000);
      const victims = [...judge.tasks.all()]
        .flatMap(({ runs }) => runs)
        .filter(({ preemptedBy }) => preemptedBy === id).length;
      judge.hold(id, () =>
        victims === resources.gpus ? undefined : `it has stopped ${victims} attempts (I45)`,
      );
    }
    await scene.rest();
  },
};

/** The disk is slow or fails. The daemon dies once the mark is stored or the victim has ended. */
const interruptedPreemption: Story = {
  machines: 3,
  slots: 1,
  async tell(scene) {
    const [machine] = (await begin(scene)) as [Machine];
    const tags = [machine.name];
    // Its later attempts fail, which shows whether it still has all of its retries.
    const environment = { ORDER: "idle", ...environmentOf(endless.runMs, [1], false) };
    const failing = { ...endless, tags, type: "stubborn", environment };
    const victim = await submit(scene, machine, "idle", failing);
    await scene.pass(2_300);
    const id = await submit(scene, machine, "urgent", { tags });
    const { runs } = scene.world.judge.tasks.of(victim);
    await scene.pass(100);
    if (scene.world.chance.holds(0.5)) machine.disk().slowness = 50;
    else machine.disk().fault = { isWritten: true, isUnreadable: false };
    await scene.pass(20_000, () => runs.some(({ preemptedBy, end }) => preemptedBy ?? end));
    machine.killDaemon();
    machine.disk().slowness = 1;
    machine.disk().fault = undefined;
    machine.startDaemon();
    await expectStart(scene, id, 30_000);
    await scene.rest();
  },
};

const turnMs = 30_000;

/**
 * Two owners want one slot or one permit for good, and one has a backlog of higher priority.
 * They take turns of `timeout_max`.
 */
const overdueTurns: Story = {
  machines: 3,
  slots: 1,
  timeoutMsMax: turnMs,
  async tell(scene) {
    const { chance, judge } = scene.world;
    const machines = await begin(scene);
    const [machine] = machines as [Machine];
    const needs = chance.pick([{ tags: [machine.name] }, { type: "single" }]);
    const more = { runMs: endless.runMs, preemptible: true, isDeaf: chance.holds(0.3), ...needs };
    const ann = await signIn(scene, machine, "ann");
    const bob = await signIn(scene, machine, "bob");
    const first = await ann("first", { ...more, priority: 9 });
    await expectStart(scene, first, 10_000);
    const next = await ann("next", { ...more, priority: 9 });
    await scene.pass(chance.pick([1_000, 2 * turnMs]));
    const rival = await bob("rival", more);
    await expectStart(scene, rival, turnMs + 25_000);
    const startsOfAnn = () => [first, next].flatMap((id) => judge.tasks.of(id).runs).length;
    judge.hold(first, () => (startsOfAnn() === 1 ? undefined : "it has won its place back (I45)"));
    await scene.pass(turnMs + 25_000, () => startsOfAnn() > 1);
    if (startsOfAnn() === 1) judge.find(new Finding("liveness", "ann gets no second turn (I45)"));
    for (const id of [next, first, rival]) {
      judge.tasks.of(id).isStopAsked = true;
      await scene.ask(machine, (control) => control.cancel(id));
    }
    await scene.rest();
  },
};

/** Returns a function that submits as a person whom `timeout_max` binds. */
async function signIn({ ask }: Scene, machine: Machine, user: string) {
  const request = { name: user, scope: "submit", user } as const;
  const { token } = await ask(machine, (control) => control.createAccessToken(request, "local"));
  return async (order: string, more: Parameters<typeof orderOf>[2]): Promise<string> => {
    const { task } = await ask(machine, (control) =>
      control
        .actingAs(control.bearerOf(token), control)
        .submit(orderOf("plain", order, more), user),
    );
    return task.id;
  };
}

async function submit(
  { ask }: Scene,
  machine: Machine,
  order: string,
  more: Parameters<typeof orderOf>[2],
): Promise<string> {
  const submission = orderOf("plain", order, more);
  return (await ask(machine, (control) => control.submit(submission, "user"))).task.id;
}

async function expectStart({ world: { judge }, pass }: Scene, id: string, withinMs: number) {
  const hasStarted = (): boolean => judge.tasks.of(id).runs.length > 0;
  await pass(withinMs, hasStarted);
  if (!hasStarted()) judge.find(new Finding("liveness", `${id} does not get its place (I45)`));
}

export const preemptionStories: Readonly<Record<string, Story>> = {
  "preempted-cluster": preemptedCluster,
  "interrupted-preemption": interruptedPreemption,
  "overdue-turns": overdueTurns,
};
