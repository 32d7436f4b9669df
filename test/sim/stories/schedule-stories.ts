import { undefinedIf } from "../../../src/core/errors.ts";
import { namedId, valueIn } from "../../../src/core/named/named.ts";
import { defaultEvents } from "../../../src/core/spec/notify-rule.ts";
import type { ScheduleDefinition } from "../../../src/core/spec/schedule-definition.ts";
import { sha256 } from "../../../src/node/sha256.ts";
import type { Machine } from "../host/machine.ts";
import { disputedZone } from "../host/sim-calendar.ts";
import { Finding } from "../judge/finding.ts";
import { silenceFault } from "../judge/schedule-rules.ts";
import type { Scene } from "../scene.ts";
import { retryEndedRun, definitionOf } from "../users/schedules.ts";
import { begin, type Story } from "./story.ts";

const name = "job";
const id = namedId(sha256, "schedule", name);

function set({ ask }: Scene, machine: Machine, definition: ScheduleDefinition): Promise<unknown> {
  const by = definition.task.environment["DEFINITION"] ?? "";
  return ask(machine, (control) => control.setSchedule(name, { definition }, by));
}

async function removeAndRest(scene: Scene, machine: Machine): Promise<void> {
  if (scene.fault() !== undefined) return;
  await scene.ask(machine, (control) => control.removeSchedule(name));
  await scene.rest();
}

/** Each edit arrives within milliseconds of a tick. Some change the interval or the end time. */
const editedAtTick: Story = {
  machines: 3,
  async tell(scene) {
    const { chance } = scene.world;
    const machines = await begin(scene);
    for (let edit = 0; edit < 12 && scene.fault() === undefined; edit += 1) {
      const machine = chance.pick(machines);
      await scene.pass(2_000 - (machine.clock.now() % 2_000) + chance.below(40) - 20);
      const when = edit % 6 < 3 ? "*/2 * * * * *" : "* * * * * *";
      const end = edit % 2 === 0 ? {} : { endAt: machine.clock.now() + 60_000 };
      const definition = definitionOf(`edit-${edit}`, { when, ...end });
      machine
        .ask((control) => control.setSchedule(name, { definition }, `edit-${edit}`))
        .catch(() => undefined);
      await scene.pass(500);
    }
    await removeAndRest(scene, chance.pick(machines));
  },
};

/** One voter has other time zone data. It decides ticks, then is away, then decides again. */
const disputedZoneData: Story = {
  machines: 3,
  async tell(scene) {
    const [first, other] = scene.world.machines as [Machine, Machine];
    other.hasOtherZoneData = true;
    await begin(scene);
    await set(scene, first, definitionOf("a", { when: "*/3 * * * * *", timezone: disputedZone }));
    await scene.pass(8_000);
    other.killDaemon();
    await scene.pass(12_000);
    other.startDaemon();
    await scene.pass(8_000);
    await removeAndRest(scene, first);
  },
};

/** Most clocks of the cluster are fast, but only one of the voters'. Each due tick is a skip. */
const fastMajority: Story = {
  machines: 5,
  async tell(scene) {
    const machines = await begin(scene);
    const [first] = machines as [Machine];
    await set(scene, first, definitionOf("a", { runMs: 25_000 }));
    await scene.pass(5_000);
    const [, ...right] = first.disk().get("task", id)?.chain.at(-1)?.voters ?? [];
    const fast = machines.filter((machine) => !right.includes(machine.nodeId()));
    for (const { clock } of fast) clock.set(600_000);
    await scene.pass(12_000);
    for (const { clock } of fast) clock.set(0);
    await removeAndRest(scene, first);
  },
};

/** The proposer loses its disk right after a tick is decided, before it has created the run. */
function lostAfterTick(afterwards: (scene: Scene, survivor: Machine) => Promise<void>): Story {
  return {
    machines: 3,
    async tell(scene) {
      const machines = await begin(scene);
      await set(scene, machines[0] as Machine, definitionOf("a", { overlap: "allow" }));
      const hasDecided = ({ disk }: Machine): boolean =>
        valueIn(disk().get("task", id), "schedule")?.outbox !== undefined;
      await scene.pass(5_000, () => machines.some(hasDecided));
      const proposer = machines.find(hasDecided) as Machine;
      proposer.cutPower();
      scene.world.history.hasLostRuns = true;
      scene.world.history.disksLost += 1;
      scene.world.judge.voterLost(proposer.nodeId());
      proposer.loseDisk();
      await afterwards(scene, machines.find((machine) => machine !== proposer) as Machine);
    },
  };
}

/** No node takes work, or one is alone, twice in a row. In between the schedule works. */
const stoppedTwice: Story = {
  machines: 3,
  hasChannel: true,
  async tell(scene) {
    const { chance, judge } = scene.world;
    const machines = await begin(scene);
    const [first, ...others] = chance.shuffled(machines);
    const policies = {
      overlap: chance.pick(["skip", "allow"]),
      catchUp: chance.pick(["none", "latest"]),
    };
    const { task, ...definition } = definitionOf("a", { when: "@every 5s", ...policies });
    await set(scene, first, {
      ...definition,
      task: { ...task, notify: { on: defaultEvents, to: ["ops"] } },
    });
    async function setStopped(isQuorumLost: boolean, isStopped: boolean): Promise<void> {
      for (const machine of isQuorumLost ? others : machines) {
        if (!isQuorumLost)
          await scene.ask(first, (control) => control.cordon(machine.nodeId(), isStopped));
        else if (isStopped) machine.killDaemon();
        else machine.startDaemon();
      }
    }
    for (const isQuorumLost of [chance.holds(0.5), chance.holds(0.5)]) {
      await scene.pass(20_000 + chance.below(5_000));
      if (scene.fault() !== undefined) return;
      const endDisturbance = scene.world.history.disturbances.begin(
        others.map((each) => each.name),
      );
      await setStopped(isQuorumLost, true);
      await scene.pass(70_000);
      const fault = silenceFault(first, judge.tasks, id);
      if (fault !== undefined) return judge.find(new Finding("liveness", fault));
      await setStopped(isQuorumLost, false);
      endDisturbance();
    }
    await scene.pass(20_000);
    await removeAndRest(scene, first);
  },
};

/** The node of an `@always` run is away for long enough to count as lost, and the run goes on. */
const alwaysOnLostNode: Story = {
  machines: 3,
  async tell(scene) {
    const { chance } = scene.world;
    const machines = await begin(scene);
    const definition = definitionOf("a", { when: "@always", runMs: 20_000 });
    await set(scene, chance.pick(machines), definition);
    await scene.pass(25_000 + chance.below(5_000));
    const isRunning = (machine: Machine): boolean => machine.keeper().running() > 0;
    await scene.pass(5_000, () => machines.some(isRunning));
    const owner = machines.find(isRunning);
    if (owner === undefined)
      return scene.world.judge.find(new Finding("liveness", "no run goes on"));
    const endDisturbance = scene.world.history.disturbances.begin([owner.name]);
    owner.killDaemon();
    await scene.pass(45_000);
    owner.startDaemon();
    endDisturbance();
    await scene.pass(15_000);
    await removeAndRest(scene, owner);
  },
};

/** The daemon of a run is away while ticks are due, and a user asks for a run too. */
const runOnLostNode: Story = {
  machines: 3,
  async tell(scene) {
    const { chance, history, judge } = scene.world;
    const machines = await begin(scene);
    const overlap = chance.pick(["skip", "queue", "replace"] as const);
    const definition = definitionOf("a", { when: "@every 10s", runMs: 70_000, overlap });
    await set(scene, chance.pick(machines), definition);
    const isRunning = (machine: Machine): boolean => machine.keeper().running() > 0;
    await scene.pass(20_000, () => machines.some(isRunning));
    const owner = machines.find(isRunning);
    if (owner === undefined) return judge.find(new Finding("liveness", "no run has started"));
    const other = chance.pick(machines.filter((machine) => machine !== owner));
    const endDisturbance = history.disturbances.begin([owner.name]);
    owner.killDaemon();
    await scene.pass(45_000);
    other
      .ask((control) => control.runSchedule(name, "user"))
      .catch(undefinedIf("TRANSITION_ILLEGAL"));
    await scene.pass(5_000);
    owner.startDaemon();
    endDisturbance();
    await scene.pass(15_000);
    await removeAndRest(scene, owner);
  },
};

/** A user retries an old run while the next one is going. */
const retryBesideRun: Story = {
  machines: 3,
  async tell(scene) {
    const { chance } = scene.world;
    const machines = await begin(scene);
    const definition = definitionOf("a", { when: "@every 10s", runMs: 8_000 });
    await set(scene, chance.pick(machines), definition);
    await scene.pass(25_000);
    for (let tries = 0; tries < 5; tries += 1) {
      chance
        .pick(machines)
        .ask((control) => retryEndedRun(control, name))
        .catch(undefinedIf("TRANSITION_ILLEGAL"));
      await scene.pass(3_000);
    }
    await removeAndRest(scene, chance.pick(machines));
  },
};

export const scheduleStories = {
  "retry-beside-run": retryBesideRun,
  "run-on-lost-node": runOnLostNode,
  "always-on-lost-node": alwaysOnLostNode,
  "stopped-twice": stoppedTwice,
  "edited-at-tick": editedAtTick,
  "disputed-zone": disputedZoneData,
  "fast-majority": fastMajority,
  "lost-after-tick": lostAfterTick(async (scene, survivor) => {
    await scene.pass(12_000);
    await removeAndRest(scene, survivor);
  }),
  "deleted-after-tick": lostAfterTick(removeAndRest),
};
