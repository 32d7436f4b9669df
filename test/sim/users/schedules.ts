import { namedId, valueIn } from "../../../src/core/named/named.ts";
import {
  catchUpPolicies,
  overlapPolicies,
  type ScheduleDefinition,
  scheduleDefaults,
} from "../../../src/core/spec/schedule-definition.ts";
import { sha256 } from "../../../src/node/sha256.ts";
import type { Control } from "../../../src/ports/control/control.ts";
import { anyUses } from "../data/data-users.ts";
import { beginning } from "../host/host-clock.ts";
import { environmentOf } from "../host/program.ts";
import { disputedZone } from "../host/sim-calendar.ts";
import { isBeyondRepair } from "../judge/copies.ts";
import { dueTicks } from "../judge/schedule-rules.ts";
import type { World } from "../world.ts";
import type { Client } from "./client.ts";

/** Users who manage schedules through any node. */
export interface ScheduleUsers {
  /** One of them changes, backfills or deletes a schedule, or retries one of its runs. */
  act(): void;
  /** Deletes each schedule that has caught up. Returns what is still to wait for. */
  finish(): string | undefined;
}

/** `zoned` is never backfilled, because a backfill compares instants, not nominal times. */
const expressions = {
  steady: ["@every 2s", "@every 5s"],
  cron: ["*/4 * * * * *", "*/2 * * * * *", "@every 3s"],
  zoned: ["*/3 * * * * *", "*/6 * * * * *"],
  kept: ["@always"],
} as const;

type Name = keyof typeof expressions;

const allNames = Object.keys(expressions) as readonly Name[];

/** A schedule whose runs succeed after `runMs`. `mark` identifies the definition in its runs. */
export function definitionOf(
  mark: string,
  { runMs = 50, type = "plain", tags = [], ...fields }: Partial<ScheduleDefinition> & Conduct = {},
): ScheduleDefinition {
  const environment = { TYPE: type, DEFINITION: mark, ...environmentOf(runMs, [0], false) };
  const task = { type, environment, tags, files: [] };
  return { ...scheduleDefaults, when: "@every 2s", keepRuns: 10_000, task, ...fields };
}

interface Conduct {
  readonly runMs?: number;
  readonly type?: string;
  readonly tags?: readonly string[];
}

/** Does nothing if the node knows no run that has succeeded. */
export async function retryEndedRun(control: Control, schedule: string): Promise<void> {
  const [run] = await control.list(
    { schedule, states: ["SUCCESS"] },
    { limit: 1, offset: 0, newestFirst: true },
  );
  if (run !== undefined) await control.retry(run.id, "user");
}

export function createScheduleUsers(world: World, client: Client): ScheduleUsers {
  const { chance, machines, trace } = world;
  const names = allNames.filter((name) => name !== "kept" || world.hasAlways);
  const caughtUp = new Set<Name>();
  let requests = 0;
  let calmAt: number | undefined;

  function ask(verb: string, name: Name, call: (control: Control) => Promise<unknown>): void {
    client.ask(chance.pick(machines), [verb, name], call, (_answer, { machine }) =>
      trace.count(machine.name, `schedule: ${verb}`, () => name),
    );
  }

  function act(): void {
    requests += 1;
    const [name, by, draw] = [chance.pick(names), `user-${requests}`, chance.float()];
    const setPaused = (paused: boolean) => (control: Control) =>
      control.editSchedule(name, async (definition) => ({ definition, paused }), by);
    if (draw < 0.45) {
      const definition = reading(world, anyDefinition(world, name, by));
      ask("set", name, (control) => control.setSchedule(name, { definition }, by));
    } else if (draw < 0.55) ask("pause", name, setPaused(true));
    else if (draw < 0.72) ask("resume", name, setPaused(false));
    else if (draw < 0.8) ask("retry", name, (control) => retryEndedRun(control, name));
    else if (draw < 0.85) ask("delete", name, (control) => control.removeSchedule(name));
    else if (name !== "zoned") {
      const range = { from: nowOf(world) - chance.below(20_000), to: Infinity, again: false };
      ask("backfill", name, (control) => control.backfillSchedule(name, range));
    }
  }

  function finish(): string | undefined {
    calmAt ??= nowOf(world);
    let fault: string | undefined;
    for (const name of names) {
      const id = namedId(sha256, "schedule", name);
      const known = machines.flatMap(
        ({ disk }) => valueIn(disk().get("task", id), "schedule") ?? [],
      );
      if (known.length === 0) continue;
      const isDamaged = isBeyondRepair(world, id);
      if (isDamaged && nowOf(world) > calmAt + heldMs) continue;
      const until = calmAt + progressMs;
      const isBehind = known.some((schedule) => dueTicks(name, schedule, until).length > 0);
      if (!isBehind || isDamaged) caughtUp.add(name);
      const isAsked = client.unanswered().some(({ about }) => about === name);
      if (caughtUp.has(name) && !isAsked)
        ask("delete", name, (control) => control.removeSchedule(name));
      fault ??= `the schedule ${name} ${caughtUp.has(name) ? "cannot be deleted" : "is stuck"} (I21)`;
    }
    return fault;
  }

  return { act, finish };
}

/** A schedule must handle the ticks of this long after the last fault. */
const progressMs = 7_000;
/** How long users try to delete a damaged schedule. */
const heldMs = 30_000;

function nowOf({ timeline }: World): number {
  return Math.floor(beginning + timeline.now());
}

/** Its runs read data sets, if there are any. */
function reading(world: World, definition: ScheduleDefinition): ScheduleDefinition {
  if (world.judge.data.existing().length === 0) return definition;
  return { ...definition, task: { ...definition.task, data: anyUses(world) } };
}

function anyDefinition(world: World, name: Name, mark: string): ScheduleDefinition {
  const { chance } = world;
  if (name === "kept") {
    return definitionOf(mark, {
      when: "@always",
      type: chance.pick(["plain", "again", "forget"]),
      runMs: Math.round(100 * 500 ** chance.float()),
      ...(chance.holds(0.2) && { nodes: "all" }),
    });
  }
  const isZoned = name === "zoned";
  return definitionOf(mark, {
    when: chance.pick(expressions[name]),
    timezone: isZoned ? disputedZone : "UTC",
    type: chance.pick(["plain", "plain", "again", "forget"]),
    runMs: Math.round(10 * 500 ** chance.float()),
    overlap: chance.pick(overlapPolicies),
    catchUp: chance.pick(catchUpPolicies),
    // A clock that jumps by an hour would otherwise queue a thousand runs.
    catchUpWindowMs: 10_000,
    // A run that waits for its time or its tag may get other voters than its schedule.
    jitterMs: chance.pick([0, 0, 0, 0, 2_000, 20_000]),
    tags: chance.holds(0.2) ? ["rare"] : [],
    ...(chance.holds(0.1) ? { nodes: chance.pick([2, "all"] as const) } : {}),
    ...(chance.holds(0.2) && !isZoned ? { endAt: nowOf(world) + chance.below(60_000) } : {}),
  });
}
