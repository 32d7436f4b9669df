import {
  scheduleDefaults,
  type ScheduleDefinition,
} from "../../src/core/spec/schedule-definition.ts";
import { startGroupCluster } from "./group-cluster.ts";
import type { VirtualMember } from "./virtual-cluster.ts";

export const waysOff = ["shutdown", "freeze", "power cut"] as const;

export const serverWithDesktops = { server: {}, desk1: { sleeps: true }, desk2: { sleeps: true } };

/** A virtual cluster with schedules, whose machines are turned off and on. */
export async function startHomeCluster(
  members: Readonly<Record<string, VirtualMember>> = serverWithDesktops,
) {
  const cluster = await startGroupCluster(Object.keys(members), {}, members);
  const { machines, at } = cluster;

  async function stop(name: string): Promise<void> {
    machines[name].stopDaemon(false);
    await cluster.until(`${name} has stopped`, async () => !machines[name].hasDaemon());
  }

  return {
    ...cluster,
    stop,
    /** Returns once the others have had time to notice. */
    async turnOff(name: string, how: (typeof waysOff)[number] = "power cut") {
      if (how === "shutdown") await stop(name);
      if (how === "freeze") machines[name].suspend();
      else machines[name].cutPower();
      await cluster.pass(30_000);
    },
    async turnOn(name: string) {
      machines[name].resume();
      machines[name].restorePower();
      await cluster.start(name);
    },
    /** It ticks every 2 s, and its runs have the label `name`. */
    addSchedule(name: string, fields: Partial<ScheduleDefinition> = {}, more = {}, via?: string) {
      const task = { type: "plain", environment: { LABEL: name }, tags: [], files: [], ...more };
      const definition = { ...scheduleDefaults, when: "@every 2s", task, ...fields };
      return at((control) => control.setSchedule(name, { definition }, "test"), via);
    },
    setSecret: (name: string) =>
      at((control) => control.setSecret(name, `value ${cluster.runs.length}`, "test")),
    votersOf: async (name: string) => (await at((control) => control.schedule(name))).voters,
    /** The nodes on which a schedule's runs start in this much time. */
    async ticksIn(name: string, ms: number) {
      const before = cluster.runsOf(name).length;
      await cluster.pass(ms);
      return cluster
        .runsOf(name)
        .slice(before)
        .map(({ node }) => node);
    },
  };
}
