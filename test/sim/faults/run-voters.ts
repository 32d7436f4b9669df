import { namedId, valueIn } from "../../../src/core/named/named.ts";
import { hasTicks } from "../../../src/core/spec/schedule-definition.ts";
import { sha256 } from "../../../src/node/sha256.ts";
import { votersOf } from "../cluster.ts";
import type { Machine } from "../host/machine.ts";
import type { Client } from "../users/client.ts";
import type { World } from "../world.ts";

/**
 * Takes the quorum from a waiting run, but not from its schedule, which other faults rarely do. If
 * the two have the same voters, an evacuation comes first.
 */
export function isolateWaitingRun(world: World, client: Client): void {
  const { chance, machines, history, timeline, trace, weather } = world;
  const [found] = chance.shuffled(waitingRuns(chance.pick(machines)));
  if (found === undefined) return;
  const { run, schedule } = found;
  const own = votersOf(world, run).filter((voter) => voter !== undefined);
  const [apart, ...more] = own.filter((voter) => !votersOf(world, schedule).includes(voter));
  if (apart === undefined) {
    const staying = machines.filter((each) => each.disk().get("meta", "cordoned") !== 1);
    if (own.length === 0 || staying.length < 5) return;
    const node = chance.pick(own).nodeId();
    history.hasDrained = true;
    client.ask(
      chance.pick(machines),
      ["evacuate", node],
      (control) => control.evacuate([node]),
      () => undefined,
    );
    return;
  }
  trace.count(apart.name, "waiting run isolated", () => run.id);
  const side = [...new Set([apart, ...more, ...own])].slice(0, 2);
  const rest = machines.filter((other) => !side.includes(other));
  const ways = side.flatMap((one) => rest.map((other) => [one.name, other.name] as const));
  const settle = history.disturbances.begin(machines.map((each) => each.name));
  for (const [one, other] of ways) {
    weather.cut(one, other);
    weather.cut(other, one);
  }
  timeline.after(25_000, () => {
    for (const [one, other] of ways) {
      weather.mend(one, other);
      weather.mend(other, one);
    }
    settle();
  });
}

/** Those that the machine knows, of schedules that must not overlap. */
function waitingRuns({ disk }: Machine) {
  return disk()
    .rows("task")
    .flatMap(([, run]) => {
      const { spec, value } = run.decided;
      if (spec.schedule === undefined || value.phase !== "OPEN") return [];
      const schedule = disk().get("task", namedId(sha256, "schedule", spec.schedule.name));
      const definition = valueIn(schedule, "schedule")?.definition;
      const isGuarded = definition && definition.overlap !== "allow" && hasTicks(definition);
      return isGuarded ? { run, schedule } : [];
    });
}
