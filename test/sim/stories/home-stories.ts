// The clusters that people have at home: a server with desktops, and two machines.

import type { Machine } from "../host/machine.ts";
import { Finding } from "../judge/finding.ts";
import { orderOf, type Scene } from "../scene.ts";
import { definitionOf } from "../users/schedules.ts";
import { begin, type Story } from "./story.ts";

const tickMs = 2_000;
const nightMs = 30_000;

async function addSchedule({ ask }: Scene, machine: Machine): Promise<void> {
  const definition = definitionOf("a");
  await ask(machine, (control) => control.setSchedule("job", { definition }, "a"));
}

async function stop({ pass }: Scene, machine: Machine): Promise<void> {
  machine.stopDaemon(false);
  await pass(30_000, () => !machine.hasDaemon());
}

async function turnOff(scene: Scene, machine: Machine): Promise<void> {
  const { chance, history } = scene.world;
  history.hasLostRuns = true;
  const how = chance.pick(["shutdown", "freeze", "power cut"]);
  if (how === "shutdown") await stop(scene, machine);
  if (how === "freeze") machine.suspend();
  else machine.cutPower();
}

/** With these machines off, every tick must start, and so must the task `id`. */
async function night(scene: Scene, off: readonly Machine[], id: string, invariant: string) {
  const { history, judge, trace } = scene.world;
  const starts = (): number => trace.counts().get("command starts") ?? 0;
  const endDisturbance = history.disturbances.begin(off.map(({ name }) => name));
  for (const machine of off) await turnOff(scene, machine);
  const before = starts();
  await scene.pass(nightMs);
  const fail = (what: string) => judge.find(new Finding("liveness", `${what} (${invariant})`));
  if (judge.tasks.of(id).runs.length === 0) fail(`${id} did not start in the night`);
  if (starts() - before < nightMs / tickMs) fail(`only ${starts() - before} starts in the night`);
  for (const machine of off) {
    machine.resume();
    machine.restorePower();
    machine.startDaemon();
  }
  await scene.pass(20_000);
  endDisturbance();
}

/** A task that any machine can run, but only after a while. */
async function submitForLater({ ask }: Scene, via: Machine, delayMs: number): Promise<string> {
  const notBefore = Math.round(via.clock.now()) + delayMs;
  const submission = orderOf("plain", `at ${notBefore}`, { notBefore });
  return (await ask(via, (control) => control.submit(submission, "user"))).task.id;
}

async function finish(scene: Scene, server: Machine): Promise<void> {
  if (scene.fault() !== undefined) return;
  await scene.ask(server, (control) => control.removeSchedule("job"));
  await scene.rest();
}

/** Any machine may be the founder. A desktop goes off right after it has accepted a task. */
const serverWithDesktops: Story = {
  machines: 3,
  async tell(scene) {
    const { chance, machines } = scene.world;
    const [server, ...desktops] = chance.shuffled(machines);
    for (const desktop of desktops) desktop.sleeps = true;
    await begin(scene);
    await addSchedule(scene, chance.pick(machines));
    for (let nights = 0; nights < 2 && scene.fault() === undefined; nights += 1)
      await night(scene, desktops, await submitForLater(scene, desktops[0], 10_000), "I49");
    await finish(scene, server);
  },
};

/** The server restarts, with or without a drain, and later the other machine goes off. */
const restartedServer: Story = {
  machines: 2,
  async tell(scene) {
    const { chance, history } = scene.world;
    const { ask, pass } = scene;
    const [server, desktop] = await begin(scene);
    await addSchedule(scene, desktop);
    const id = await submitForLater(scene, server, 40_000);
    if (chance.holds(0.5)) await ask(server, (control) => control.drain(server.name));
    const endDisturbance = history.disturbances.begin([server.name]);
    await stop(scene, server);
    await pass(chance.below(5_000));
    server.startDaemon();
    await pass(5_000, server.isServing);
    await ask(server, (control) => control.cordon(server.name, false));
    // A run that the desktop takes into the night would hold up the next ticks for a while.
    await ask(desktop, (control) => control.cordon(desktop.name, true));
    await pass(15_000);
    endDisturbance();
    await night(scene, [desktop], id, "I50");
    await finish(scene, server);
  },
};

/** A task needs the desktop, whose network card hears nothing. */
const deafDesktop: Story = {
  machines: 2,
  async tell(scene) {
    const { history, judge, machines, trace } = scene.world;
    Object.assign(machines[1], { sleeps: true, wakeOnLan: true });
    const [server, desktop] = await begin(scene);
    await scene.ask(server, (control) => control.cordon(server.name, true));
    const endDisturbance = history.disturbances.begin([desktop.name]);
    await turnOff(scene, desktop);
    await submitForLater(scene, server, 30_000);
    await scene.pass(12 * 60_000);
    if (!trace.counts().has("magic packet")) judge.find(new Finding("liveness", "nothing woke it"));
    desktop.resume();
    desktop.restorePower();
    desktop.startDaemon();
    await scene.ask(server, (control) => control.cordon(server.name, false));
    endDisturbance();
    if (scene.fault() === undefined) await scene.rest();
  },
};

export const homeStories = {
  "deaf-desktop": deafDesktop,
  "server-with-desktops": serverWithDesktops,
  "restarted-server": restartedServer,
};
