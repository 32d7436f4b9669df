import { isTooOld } from "../../src/core/features.ts";
import type { NodeId } from "../../src/core/ids.ts";
import type { TemporarySettings } from "../../src/core/membership/temporary.ts";
import type { Capacity } from "../../src/core/resources/room.ts";
import { createCrontabDriver } from "../../src/engine/drivers/crontab-driver.ts";
import type { StoreOperation } from "../../src/ports/store.ts";
import { createFakeAccounts } from "../doubles/accounts.ts";
import { createChance, type Chance } from "../support/chance.ts";
import { createTimeline } from "../support/timeline.ts";
import { keySpace, type Cluster, type History } from "./cluster.ts";
import { watchCheckpoints } from "./faults/cramped.ts";
import { createDisturbances } from "./faults/disturbances.ts";
import { beginning } from "./host/host-clock.ts";
import { createMachine, type Machine } from "./host/machine.ts";
import { hasDirectory } from "./host/sim-directories.ts";
import { createSimPower } from "./host/sim-power.ts";
import { createTransfers, type TransferWatch } from "./host/sim-transfers.ts";
import { throughBytes } from "./host/through-bytes.ts";
import { createJudge, type Judge } from "./judge/judge.ts";
import { createReceiver, type Receiver } from "./judge/receiver-rule.ts";
import { transferFault } from "./judge/transfer-rules.ts";
import { createPacketWatch } from "./judge/wake-rule.ts";
import { createSimNetwork, type SimNetwork } from "./network/sim-network.ts";
import type { StreamEnd } from "./network/station.ts";
import { createVoices, plainVoices } from "./network/voice.ts";
import { createWeather, type Weather } from "./network/weather.ts";
import { createTrace, type Trace } from "./trace.ts";
import { type SimType, simTypes } from "./types.ts";
import { watchOf } from "./watch.ts";

/** One seed's machines, what lies between them, who uses them, and who watches. */
export interface World extends Cluster {
  readonly chance: Chance;
  readonly trace: Trace;
  readonly weather: Weather;
  readonly network: SimNetwork;
  readonly judge: Judge;
  readonly receiver: Receiver;
  /** Whether users declare resources. */
  readonly hasSizes: boolean;
  /** Whether users edit running tasks. */
  readonly hasAmendments: boolean;
  /** Whether a few kilobytes count as large, and users upload such files. */
  readonly hasLargeUploads: boolean;
  /** Whether a sender delivers events to a hook. */
  readonly hasHook: boolean;
  /** Whether some tasks have the driver `crontab`. */
  readonly hasCronJobs: boolean;
  /** Whether tasks belong to three owners. */
  readonly hasOwners: boolean;
  /** Whether three owners compete for GPUs, and many tasks are preemptible. */
  readonly hasPreemption: boolean;
  /** Whether an admin turns accounts on, after which tasks belong to people. */
  readonly isConverted: boolean;
  /** Whether users pack arrays. */
  readonly hasPacks: boolean;
  /** Whether workflows wait for approvals, and users retry groups with changes. */
  readonly hasApprovals: boolean;
  /** Whether users add an `@always` schedule. */
  readonly hasAlways: boolean;
  /** Whether a machine may run a release that is too old for a while. */
  readonly hasOldReleases: boolean;
  /** The files on a file system that all machines share. Only a temporary node looks there. */
  readonly writtenPaths: Set<string>;
  /** A new machine with the first one's time, and its name as its tag. It has no daemon yet. */
  addTemporary(name: string, settings: TemporarySettings): Machine;
  /** Faults are over, and nobody asks for anything new. */
  isCalm: boolean;
  /** A contest has begun. Its time limits leave no room for anti-entropy to repair lost news. */
  isContested: boolean;
  /** Its users ask only once, so newer versions must not make a node drop a question. */
  hasLatecomer: boolean;
  /** All machines are suspended, and users and faults pause. */
  isNight: boolean;
}

/**
 * A cluster made to order: so many machines with good clocks. What needs the tag
 * `n2` runs on the machine `n2` alone.
 */
export interface Plan {
  readonly machines: number;
  /** Of each machine. Random by default. */
  readonly slots?: number;
  /** Whether they have the channel `ops`. */
  readonly hasChannel?: boolean;
  readonly chainEpochsMax?: number;
  /** By the name of the machine, if they are not alike. */
  readonly capacities?: Readonly<Record<string, Capacity>>;
  readonly gpusPerOwner?: number | undefined;
  readonly timeoutMsMax?: number | undefined;
}

const ops = { kind: "webhook", url: "http://127.0.0.1/", format: "json" } as const;

/** Clocks are wrong by up to an hour, or hardly. */
const anHourMs = 3_600_000;

/** A contest in a larger cluster would take several times as long to simulate. */
const contestMachinesMax = 5;

/** Without a plan chance decides about the machines, too. */
export function createWorld(
  seed: number,
  isTraced: boolean,
  plan?: Plan,
  moreTypes: readonly SimType[] = [],
  additions = additionsOf(undefined),
): World {
  const chance = createChance(seed);
  const timeline = createTimeline();
  const trace = createTrace(timeline, isTraced);
  const weather = createWeather(chance);
  // Drawn apart, so that all other seeds live as they did before.
  const voices =
    plan === undefined
      ? createVoices(createChance(-seed), trace, () => world.isContested || world.hasLatecomer)
      : plainVoices;
  const machines: Machine[] = [];
  const history: History = {
    hasLostRuns: false,
    hasDrained: false,
    disksLost: 0,
    hasTwins: false,
    isRecovering: false,
    disturbances: createDisturbances(timeline),
  };
  const addressOf = (machine: string): string => network.addressOf(machine);
  const judge = createJudge({ timeline, machines, addressOf, history });
  const sent = refusalWatchOf(judge);
  const network = createSimNetwork({ timeline, chance, weather, trace, voices, sent });
  const ground = { timeline, chance, weather, network, trace };
  const size = plan?.machines ?? chance.pick(additions.sizes);
  const areClocksWild = plan === undefined && chance.holds(0.3);
  // Every tenth seed brings each record to its stored form and back, which takes its time.
  const asStored = chance.holds(0.1) ? throughBytes : (operation: StoreOperation) => operation;

  const types = [...simTypes, ...moreTypes, ...additions.types];
  const hasContest = additions.hasContest && size <= contestMachinesMax;

  const onPacket = createPacketWatch({ timeline, machines, judge, trace });
  const receiver = createReceiver({ timeline, machines, judge });
  const isFounder = createFounding(machines);
  const names = Array.from({ length: size }, (_, index) => `n${index + 1}`);
  /** Who sets a machine up anew names all others: one of them may be new, too. */
  const seedsOf = (self: NodeId): readonly string[] => {
    const some = ["n1", chance.pick(names)];
    return self.includes(".1_") ? some : names;
  };
  for (const name of names) {
    const machine: Machine = createMachine(
      { ...ground, watch: watchOf(judge, trace, () => machine, additions.hasLargeUploads) },
      {
        name,
        ...equipmentOf(chance, name, plan, types, hasContest),
        aheadMs: (chance.float() * 2 - 1) * (areClocksWild ? anHourMs : 100),
        clockRate: 1 - additions.clockDrift + chance.float() * 2 * additions.clockDrift,
        seeds: (self) => (isFounder(self) ? [] : seedsOf(self).map(network.addressOf)),
        asStored,
        accounts: createFakeAccounts(undefined, (path) => hasDirectory(name, path)),
        gpusPerOwner: (plan ?? additions).gpusPerOwner,
        timeoutMsMax: plan?.timeoutMsMax,
        drivers: (_clock, runner) => [createCrontabDriver(runner, "user")],
        wrapFiles: watchCheckpoints(judge, trace, name, additions.hasPreemption),
        transfers: additions.hasLargeUploads
          ? createTransfers(chance, transferWatchOf(judge, trace, name))
          : undefined,
        channels: channelsOf(plan),
        courier: receiver.courierOf(name),
        power: createSimPower(name, (target) => onPacket(name, target)),
        chainEpochsMax: (plan ?? additions).chainEpochsMax,
      },
    );
    machines.push(machine);
  }
  const world: World = {
    chance,
    timeline,
    trace,
    weather,
    network,
    addressOf,
    machines,
    judge,
    receiver,
    history,
    hasSizes: seed % 3 === 2,
    hasAmendments: seed % 4 === 2,
    hasLargeUploads: additions.hasLargeUploads,
    hasHook: additions.types.includes("hooked"),
    hasCronJobs: seed % 5 === 4,
    hasOwners: seed % 5 < 3,
    hasPreemption: additions.hasPreemption,
    isConverted: additions.isConverted,
    hasPacks: seed % 7 < 5,
    hasApprovals: seed % 11 < 7,
    hasAlways: seed % 7 < 5,
    hasOldReleases: additions.hasOldReleases,
    writtenPaths: new Set(),
    addTemporary: (name, settings) => addTemporary(world, machines, name, settings),
    isCalm: false,
    isContested: false,
    hasLatecomer: false,
    isNight: false,
  };
  return world;
}

function addTemporary(
  world: World,
  machines: Machine[],
  name: string,
  temporary: TemporarySettings,
): Machine {
  const { judge, trace, writtenPaths } = world;
  const seeds = machines.map((other) => world.addressOf(other.name));
  const machine: Machine = createMachine(
    { ...world, watch: watchOf(judge, trace, () => machine, false) },
    {
      name,
      types: ["contested"],
      tags: [name],
      slots: 1,
      aheadMs: machines[0].clock.now() - beginning - world.timeline.now(),
      clockRate: 1,
      seeds: () => seeds,
      asStored: (operation) => operation,
      wrapFiles: (files) => ({ ...files, pathExists: async (path) => writtenPaths.has(path) }),
      borrowing: { name, temporary },
    },
  );
  machines.push(machine);
  return machine;
}

/** Only the random modes have these, because some scenes rely on the world of their seed. */
export function additionsOf(seed: number | undefined) {
  const isRandom = seed !== undefined;
  const hasPreemption = isRandom && seed % 17 < 3;
  return {
    sizes: [1, 2, 3, 3, 3, 4, 5, 5, 7, 9],
    clockDrift: 0.02,
    hasPreemption,
    gpusPerOwner: hasPreemption ? [2, 3, undefined][seed % 17] : undefined,
    hasContest: isRandom && seed % 33 < 8,
    isConverted: isRandom && seed % 13 > 10,
    chainEpochsMax: isRandom && seed % 19 < 10 ? 2 : undefined,
    hasLargeUploads: isRandom && seed % 5 < 2,
    types: isRandom && seed % 5 === 3 ? ["hooked" as const] : [],
    hasOldReleases: isRandom && seed % 7 < 2,
  };
}

function equipmentOf(
  chance: Chance,
  name: string,
  plan: Plan | undefined,
  offered: readonly SimType[],
  hasContest: boolean,
) {
  const types = offered.filter(() => plan !== undefined || chance.holds(0.9));
  const tags = plan === undefined ? rareTags(chance) : [name];
  const slots = plan?.slots ?? 1 + chance.below(3);
  // A machine with one slot is empty after each task, so no large task would starve.
  if (hasContest && slots > 1) types.push("contested");
  return { types, tags, slots, capacity: plan?.capacities?.[name] };
}

function refusalWatchOf(judge: Judge) {
  return ({ station, peer, hello }: StreamEnd): void => {
    if (hello === undefined || !isTooOld(hello.features)) return;
    judge.hold(
      station.machine,
      () => `it talks to ${peer.machine}, whose release is too old (I57)`,
    );
  };
}

function transferWatchOf(judge: Judge, trace: Trace, name: string): TransferWatch {
  return {
    received(expected, blob, isDamaged) {
      const { sha256, offset } = expected;
      if (isDamaged) return trace.count(name, "transfer damaged", () => sha256);
      trace.count(name, offset > 0 ? "transfer resumed" : "transfer in one go", () => sha256);
      judge.hold(`${name} receives ${sha256}`, () => transferFault(expected, blob));
    },
    forwarded: (sha256) => trace.count(name, "piece forwarded", () => sha256),
  };
}

function channelsOf(plan: Plan | undefined) {
  return plan?.hasChannel ? { ops } : {};
}

function rareTags(chance: Chance): readonly string[] {
  return chance.holds(0.4) ? ["rare"] : [];
}

/**
 * Tells of each identity whether it founds a cluster: that of the first machine does, and another
 * one that it comes back with where nothing is left of the cluster before.
 */
function createFounding(machines: readonly Machine[]): (self: NodeId) => boolean {
  const decided = new Map<NodeId, boolean>();
  return (self) => {
    const isLeft = (): boolean =>
      machines.some(
        // A machine that knows other members takes over the key space itself.
        // Its own row may be missing, so the number of rows does not say that.
        ({ disk, nodeId }) =>
          disk().get("task", keySpace) !== undefined ||
          disk()
            .rows("member")
            .some(([id]) => id !== nodeId()),
      );
    const founds = decided.get(self) ?? (self.startsWith("n1.") && !isLeft());
    decided.set(self, founds);
    return founds;
  };
}
