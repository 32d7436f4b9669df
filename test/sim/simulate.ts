import type { Chance } from "../support/chance.ts";
import { restoreLost, settleData } from "./data/data-rest.ts";
import { createDataUsers, withData } from "./data/data-users.ts";
import { createDataWorld, fillDisk, sleepThroughNight } from "./data/data-world.ts";
import { createFaults } from "./faults/faults.ts";
import { loseMajority } from "./faults/machine-faults.ts";
import { isolateWaitingRun } from "./faults/run-voters.ts";
import { Finding } from "./judge/finding.ts";
import { createLab, runLab } from "./lab/lab.ts";
import { comeToRest, listed } from "./rest.ts";
import { passTime } from "./turns.ts";
import { cleanupTypes, pooledTypes, type SimType, simTypes } from "./types.ts";
import { answerQuestions } from "./users/approvals.ts";
import { holdContest } from "./users/contest.ts";
import { convert } from "./users/conversion.ts";
import { inDirectory } from "./users/directories.ts";
import { ganged, linked, tendGroups } from "./users/groups.ts";
import { admitLatecomer } from "./users/latecomer.ts";
import { rotate } from "./users/rotation.ts";
import { createScheduleUsers, type ScheduleUsers } from "./users/schedules.ts";
import type { Variation } from "./users/submissions.ts";
import { createUsers, type Users } from "./users/users.ts";
import { workflowNames } from "./workflows.ts";
import { additionsOf, createWorld, type World } from "./world.ts";

/**
 * - `safety`: faults until the end, which comes sooner
 * - `liveness`: then all of them end, and so must everything that was asked for
 * - `schedules`: as `liveness`, with schedules beside fewer tasks
 * - `groups`: as `liveness`, with arrays, workflows and dependencies
 * - `gangs`: as `liveness`, with gangs that compete with each other and with ordinary tasks
 * - `cleanups`: as `liveness`, with task types that have a cleanup
 * - `pools`: as `liveness`, with types that have limits and rates
 * - `directories`: as `liveness`, with tasks whose directory only some machines have, and then
 *   a temporary node
 * - `disasters`: as `groups` and `pools`, until a majority loses its disks and `recover` is run
 * - `lab`: owners compete for the GPUs of unequal machines, and daemons restart
 * - `data`: as `liveness`, with data sets, the tasks that read them, and small disks
 */
export type Mode =
  | "safety"
  | "liveness"
  | "schedules"
  | "groups"
  | "gangs"
  | "cleanups"
  | "pools"
  | "directories"
  | "disasters"
  | "lab"
  | "data";

/** What came of one seed. */
export interface Life {
  readonly finding: Finding | undefined;
  /** The same for the same seed and source, and for hardly any others. */
  readonly hash: number;
  readonly counts: ReadonlyMap<string, number>;
  /** What happened, line by line, where that was asked for. */
  readonly lines: readonly string[];
  readonly virtualMs: number;
}

/** Virtual milliseconds of faults: more flaws show in many short lives than in few long ones. */
const faultsMsOf = {
  safety: (chance: Chance) => 10_000 * 4 ** chance.float(),
  liveness: () => 60_000,
  schedules: () => 45_000,
  groups: () => 45_000,
  pools: () => 45_000,
  cleanups: () => 60_000,
  gangs: () => 45_000,
  directories: () => 45_000,
  disasters: (chance: Chance) => 15_000 + 15_000 * chance.float(),
} as const;

/** The shortest mean pause between two actions of users. */
const userPausesMs = {
  safety: 120,
  liveness: 120,
  schedules: 1_000,
  groups: 600,
  cleanups: 400,
  gangs: 800,
  pools: 250,
  directories: 400,
  disasters: 600,
  data: 400,
} as const;

const variations: Partial<Record<Mode, Variation>> = {
  groups: linked,
  gangs: ganged,
  directories: inDirectory,
  disasters: linked,
};

/** The types that users submit, if not the ordinary ones. */
const typesOf: Partial<Record<Mode, readonly SimType[]>> = {
  cleanups: cleanupTypes,
  pools: pooledTypes,
  // A large array under a rate would outlast the time that the cluster has to come to rest.
  disasters: [...simTypes, ...pooledTypes.filter((type) => type !== "metered")],
};

/** The further types that machines have, if users do not submit them as plain tasks. */
const installed: Partial<Record<Mode, readonly SimType[]>> = {
  groups: workflowNames,
  disasters: [...workflowNames, ...pooledTypes],
};

/** Lives through one seed. `size` replaces the number of machines that it would draw. */
export function simulate(seed: number, mode: Mode, isTraced = false, size?: number): Promise<Life> {
  if (mode === "lab") {
    const lab = createLab(seed, isTraced);
    return witness(lab.world, () => runLab(lab));
  }
  if (mode === "data") return simulateData(seed, isTraced);
  const plainTypes = typesOf[mode];
  const moreTypes = installed[mode] ?? plainTypes;
  const additions = { ...additionsOf(seed), ...(size !== undefined && { sizes: [size] }) };
  const world = createWorld(seed, isTraced, undefined, moreTypes, additions);
  const users = createUsers(world, variations[mode], plainTypes);
  const isOver = (): boolean => world.judge.finding() !== undefined;
  return witness(world, async () => {
    const untilMs = faultsMsOf[mode](world.chance);
    const schedules = mode === "schedules" ? beginSchedules(world, users) : undefined;
    if (mode in variations) repeat(world, 1_500, () => tendGroups(world, users.client));
    if (variations[mode] === linked && world.hasApprovals) answerQuestions(world, users.client);
    if (world.isConverted) convert(world);
    if (seed % 19 > 12) beginSleeping(world, untilMs);
    begin(world, users, untilMs, userPausesMs[mode]);
    // Only in some seeds, because a machine that misses a rotation is out until the faults end.
    if (seed % 4 === 3) {
      repeat(world, untilMs / 4, () =>
        rotate(world, users.client, world.chance.pick(world.machines)),
      );
    }
    await passTime(world.timeline, untilMs, isOver);
    if (mode === "disasters") loseMajority(world);
    if (mode === "safety") {
      await listed(world, users, isOver, "all");
      return;
    }
    await comeToRest(world, users, isOver, schedules);
    await holdContest(world, users, isOver);
    if (mode === "directories" && !world.isContested) await admitLatecomer(world, users, isOver);
  });
}

function simulateData(seed: number, isTraced: boolean): Promise<Life> {
  const world = createDataWorld(seed, isTraced);
  const { chance, machines, timeline } = world;
  const users = createUsers(world, withData);
  const isOver = (): boolean => world.judge.finding() !== undefined;
  const pass = (ms: number) => passTime(timeline, timeline.now() + ms, isOver);
  const halfMs = 15_000;
  return witness(world, async () => {
    if (seed % 19 > 12) beginSleeping(world, 2 * halfMs);
    // A cluster that meets faults before it has formed rarely gets a version.
    for (const machine of machines.slice(0, 3)) machine.startDaemon();
    await pass(1_000);
    repeat(world, 1_000 * 3 ** chance.float(), createDataUsers(world, users.client));
    await pass(3_000);
    const schedules = seed % 3 === 0 ? createScheduleUsers(world, users.client) : undefined;
    if (schedules) repeat(world, 4_000, schedules.act);
    begin(world, users, halfMs, userPausesMs.data);
    repeat(world, halfMs, users.operator.cordon);
    repeat(world, 5_000, () => fillDisk(world));
    await pass(halfMs);
    // A schedule would have too many ticks to catch up with.
    if (schedules === undefined && chance.holds(0.7)) await sleepThroughNight(world, isOver);
    await pass(halfMs);
    timeline.after(0, () => restoreLost(world, users.client));
    await comeToRest(world, users, isOver, schedules);
    await settleData(world, isOver);
  });
}

/** What comes of a world while `live` lets its time pass. */
export async function witness(world: World, live: () => Promise<void>): Promise<Life> {
  const { timeline, judge, trace } = world;
  const lost = (error: unknown): void => {
    judge.find(new Finding("crash", `nobody catches ${String(error)}`, error));
  };
  process.on("unhandledRejection", lost);
  // Time stands still once something is found, and then nobody answers any more.
  await live().catch(lost);
  process.off("unhandledRejection", lost);
  return {
    finding: judge.finding(),
    hash: trace.hash(),
    counts: trace.counts(),
    lines: trace.lines(),
    virtualMs: timeline.now(),
  };
}

/** Most machines are there from the start, others come later. */
function begin(world: World, users: Users, faultsMs: number, userPauseMs: number): void {
  const { chance, timeline, machines } = world;
  const faults = createFaults(world);
  for (const machine of machines) {
    const isLate = chance.holds(0.2);
    timeline.after(chance.float() * (isLate ? faultsMs / 2 : 100), machine.startDaemon);
  }
  repeat(world, userPauseMs * 10 ** chance.float(), users.act);
  repeat(world, 300 * 10 ** chance.float(), faults.strike);
}

/** Half of the machines sleep and have Wake-on-LAN, and their owners sometimes change that. */
function beginSleeping(world: World, faultsMs: number): void {
  const { chance, machines, timeline, trace } = world;
  for (const machine of machines) {
    machine.sleeps = chance.holds(0.5);
    machine.wakeOnLan = true;
    if (machine.sleeps) trace.count(machine.name, "machine sleeps");
  }
  repeat(world, faultsMs / 2, () => {
    const machine = chance.pick(machines);
    if (machine.isSuspended()) return;
    trace.count(machine.name, "sleeps changed");
    const endDisturbance = world.history.disturbances.begin([machine.name]);
    machine.killDaemon();
    machine.sleeps = !machine.sleeps;
    timeline.after(1_000, () => {
      machine.startDaemon();
      endDisturbance();
    });
  });
}

function beginSchedules(world: World, { client }: Users): ScheduleUsers {
  const { chance, machines } = world;
  const schedules = createScheduleUsers(world, client);
  for (const machine of machines) machine.hasOtherZoneData = chance.holds(0.3);
  repeat(world, 300 * 10 ** chance.float(), schedules.act);
  if (chance.holds(0.5)) repeat(world, 3_000, () => isolateWaitingRun(world, client));
  return schedules;
}

/** Again and again until the world is calm, with pauses of that length in the mean. */
function repeat(world: World, pauseMs: number, act: () => void): void {
  const { chance, timeline } = world;
  timeline.after(-Math.log(1 - chance.float()) * pauseMs, () => {
    if (world.isCalm) return;
    if (!world.isNight) act();
    repeat(world, pauseMs, act);
  });
}
