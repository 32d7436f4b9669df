import { createNodeCipher } from "../../../src/adapters/cipher-node/cipher-node.ts";
import { knownSecrets } from "../../../src/core/access/keyring.ts";
import { supportedFeatures } from "../../../src/core/features.ts";
import type { NodeId } from "../../../src/core/ids.ts";
import type { Capacity } from "../../../src/core/resources/room.ts";
import { createEngine, type EndReason, type Engine } from "../../../src/engine/engine.ts";
import { sha256 } from "../../../src/node/sha256.ts";
import type { Clock } from "../../../src/ports/clock.ts";
import type { Control } from "../../../src/ports/control/control.ts";
import type { Runner } from "../../../src/ports/runner.ts";
import type { StoreOperation } from "../../../src/ports/store.ts";
import { createFakeAccounts } from "../../doubles/accounts.ts";
import { createMemoryFiles, type MemoryFiles } from "../../doubles/memory-files.ts";
import { createPlainMetrics, type PlainMetrics } from "../../doubles/plain-metrics.ts";
import { createSeededRandom } from "../../doubles/seeded-random.ts";
import type { Chance } from "../../support/chance.ts";
import type { Timeline } from "../../support/timeline.ts";
import type { SimNetwork } from "../network/sim-network.ts";
import type { Weather } from "../network/weather.ts";
import type { Trace } from "../trace.ts";
import { createSimTypes, type SimType } from "../types.ts";
import type { Witness } from "./commands.ts";
import { commonOptions, traceLog } from "./daemon-setup.ts";
import { createHostClock, type HostClock } from "./host-clock.ts";
import { createSimHost, hostPorts } from "./host-status.ts";
import type { MachineOptions } from "./machine-options.ts";
import { createSimCalendar } from "./sim-calendar.ts";
import { createSimData, type DataWatch, type SimData } from "./sim-data.ts";
import { createSimDisk, type SimDisk } from "./sim-disk.ts";
import { onDisk } from "./sim-files.ts";
import { createSimKeeper, type SimKeeper } from "./sim-keeper.ts";
import { openSimKeyring } from "./sim-keyring.ts";
import { createSimPacks, type ItemRun } from "./sim-packs.ts";
import { createSimProcess, type SimProcess } from "./sim-process.ts";
import { connectRunner } from "./sim-runner.ts";
import { openSimStore, type SimStore } from "./sim-store.ts";
import { largeBytes } from "./sim-transfers.ts";

/** A machine with its disk, its keeper, and a daemon when one runs. */
export interface Machine {
  readonly name: string;
  /** Whether that is, or once was, the identity of its own node. */
  hasBeen(node: NodeId): boolean;
  readonly clock: HostClock;
  readonly types: readonly SimType[];
  readonly tags: readonly string[];
  readonly slots: number;
  readonly capacity: Capacity;
  /** Applies from the next start of its daemon. */
  hasOtherZoneData: boolean;
  /** Applies from the next start of its daemon. */
  hasAccounts: boolean;
  /** Applies from the next start of its daemon. */
  sleeps: boolean;
  /** Applies from the next start of its daemon, if it sleeps. */
  wakeOnLan: boolean;
  readonly disk: () => SimDisk;
  /** Changes the free space that the machine reports. Writes still succeed. */
  setFreeBytes(freeBytes: number): void;
  /** Gives it a disk that data sets can fill, or the usual large one. */
  setDiskBytes(totalBytes: number | undefined): void;
  /** Set while it is short of space and its daemon has had time to notice. New each time. */
  noticedShortage(): object | undefined;
  readonly files: () => MemoryFiles;
  readonly data: () => SimData;
  /** The items of packs that have started on it. */
  readonly itemRuns: readonly ItemRun[];
  readonly keeper: () => SimKeeper;
  /** Another one after its disk, or its key, was lost. */
  readonly nodeId: () => NodeId;
  /** Identities that went with its disks. */
  lostIds(): readonly NodeId[];
  /** Whether everything on it stands still. */
  isSuspended(): boolean;
  /** Whether there is a daemon, in whatever state. */
  hasDaemon(): boolean;
  /** How many there were so far. */
  daemons(): number;
  /** Of the last one. */
  metrics(): PlainMetrics;
  /** Why the daemon has to stop by itself; undefined where it may go on. */
  endReason(): EndReason | undefined;
  /** Of a temporary node that has a daemon. */
  temporary(): Engine["temporary"];
  /** Whether REST listens, and for how many milliseconds it has. */
  isServing(): boolean;
  servingMs(): number;
  /** Asks the daemon; a dead one never answers. */
  ask<T>(act: (control: Control) => Promise<T>): Promise<T>;

  /** `blanket node`, where it does not run already. */
  startDaemon(): void;
  /** SIGTERM. */
  stopDaemon(stopTasks: boolean): void;
  /** SIGKILL. */
  killDaemon(): void;
  freezeDaemon(): void;
  thawDaemon(): void;
  /** As a virtual machine: nothing on it goes on, and nothing is heard of it. */
  suspend(): void;
  resume(): void;
  cutPower(): void;
  /** Its disk is empty from now on. Only without power. */
  loseDisk(): void;
  /** The next daemon has a new key beside the old history. Only without a daemon. */
  loseKey(): void;
  /** The next daemon has that key: the machine is a copy of the one that it belongs to. */
  takeKey(of: NodeId): void;
  /** The features that the installed version supports. */
  features(): readonly string[];
  /** Installs a version with these features. Only without a daemon. */
  install(features: readonly string[]): void;
  restorePower(): void;
}

/** What a machine stands on, and who watches it. */
export interface Ground {
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly weather: Weather;
  readonly network: SimNetwork;
  readonly trace: Trace;
  readonly watch: MachineWatch;
}

/** Sees what no node can see. */
export interface MachineWatch extends Witness {
  /** These operations can't be lost any more. */
  synced(operations: readonly StoreOperation[]): void;
  /** An exception that ends a real process. */
  crashed(error: unknown): void;
  readonly data?: DataWatch;
}

/** What a machine has, unless it is given something else. */
export const simCapacity: Capacity = {
  amounts: { cpus: 2_000, memory: 4e9, gpus: 2 },
  gpus: ["0", "1"],
};

/** One life of a daemon. */
interface Daemon {
  readonly process: SimProcess;
  readonly store: SimStore;
  readonly engine: Engine;
  /** Virtual time from which REST listens; absent before, and once it is being stopped. */
  servesFrom: number | undefined;
  endReason: EndReason | undefined;
}

export function createMachine(ground: Ground, options: MachineOptions): Machine {
  const { timeline, chance, weather, network, trace, watch } = ground;
  const { name, capacity = simCapacity } = options;
  const clock = createHostClock(timeline, options.aheadMs, options.clockRate);
  const lagMs = 0.05 + chance.float();
  let identity = 1;
  let copiedKey: NodeId | undefined;
  let disk = createSimDisk(chance, watch.synced);
  const packs = createSimPacks(watch, () => files);
  let keeper = newKeeper();
  let files = createMemoryFiles({ clock });
  let data = createSimData(clock, chance, watch.data);
  const host = createSimHost(timeline, () => data.usedBytes());
  let isOn = true;
  let isSuspended = false;
  let daemon: Daemon | undefined;
  let daemons = 0;
  let features = supportedFeatures;
  let metrics = createPlainMetrics();

  function newKeeper(): SimKeeper {
    return createSimKeeper({ timeline, chance, clock, witness: packs, crashed: watch.crashed });
  }

  function nodeId(): NodeId {
    return copiedKey ?? idOf(name, identity);
  }

  function startDaemon(): void {
    if (!isOn || isSuspended || daemon !== undefined) return;
    trace.count(name, "daemon starts");
    daemons += 1;
    metrics = createPlainMetrics();
    const process = createSimProcess(timeline, watch.crashed);
    const log = traceLog(trace, name);
    const store = openSimStore({ timeline, process, disk, log, asStored: options.asStored });
    const random = createSeededRandom(chance.below(2 ** 31));
    const keyring = openSimKeyring(disk, process);
    const ports = {
      clock: clock.of(process),
      random,
      calendar: createSimCalendar(machine.hasOtherZoneData),
      publish: options.publish,
      accounts: machine.hasAccounts ? (options.accounts ?? createFakeAccounts()) : undefined,
      courier: options.courier ?? { send: () => Promise.resolve() },
      cipher: {
        ...createNodeCipher({ random }, () => knownSecrets(keyring.read())),
        // Key stretching takes real time, which virtual time does not wait for.
        withPassphrase: async (text, salt) =>
          createNodeCipher({ random }, () => [sha256(text + salt)]),
      },
      store,
      ...withDrivers(
        connectRunner(timeline, keeper, process, lagMs, clock),
        clock.of(process),
        options,
      ),
      files: onDisk(files, disk, process, options),
      data: data.open(disk, process),
      types: createSimTypes(options.types),
      log,
      metrics,
      hash: sha256,
      ...hostPorts(host.read),
      gpus: options.gpus,
      power: options.power,
      keyring,
      network: network.attach(process, nodeId(), name),
    };
    const { tags, slots, seeds, retention = {}, channels = {} } = options;
    const own = { nodeId: nodeId(), name, tags, slots, seeds: seeds(nodeId()), features };
    const engine = createEngine(ports, {
      ...commonOptions,
      ...own,
      resultsDirectory: `/${name}/results`,
      retention,
      channels,
      capacity,
      gpuBusyMemoryBytes: options.gpuBusyMemoryBytes,
      hasGpuSlots: options.hasGpuSlots,
      fairShare: options.fairShare,
      timeoutMsMax: options.timeoutMsMax,
      gpusPerOwner: options.gpusPerOwner,
      confinesTasks: options.confinesTasks,
      hasAccounts: machine.hasAccounts,
      acceptClusterTypes: options.acceptClusterTypes,
      strictEnvironment: options.strictEnvironment,
      sleeps: machine.sleeps,
      wakeOnLan: machine.sleeps && machine.wakeOnLan,
      ...(options.transfers && { largeBytes }),
      chainEpochsMax: options.chainEpochsMax,
      ...options.borrowing,
      formerId: options.formerId?.(),
    });
    const life: Daemon = { process, store, engine, servesFrom: undefined, endReason: undefined };
    void engine.over.then((reason) => {
      life.endReason = reason;
    });
    daemon = life;
    process.enter(() => void serve(life));
  }

  async function serve(life: Daemon): Promise<void> {
    try {
      await life.engine.start();
      life.engine.open({ url: `http://${name}:8773`, port: 8773 });
      life.servesFrom = timeline.now();
      trace.note(name, "serves");
    } catch (error) {
      trace.note(name, "can't start", () => String(error));
      timeline.after(0, () => end(life));
      timeline.after(1_000, startDaemon);
    }
  }

  /** Whatever it was doing: the system alone closes what it had open. */
  function end(life: Daemon): void {
    if (daemon !== life) return;
    daemon = undefined;
    life.process.kill();
    life.store.crash(chance.holds(0.5));
    network.detach(name);
  }

  const machine: Machine = {
    name,
    hasOtherZoneData: false,
    hasAccounts: options.hasAccounts ?? false,
    sleeps: options.sleeps ?? false,
    wakeOnLan: options.wakeOnLan ?? false,
    hasBeen: (node) => node.startsWith(`${name}.`),
    clock,
    types: options.types,
    tags: options.tags,
    slots: options.slots,
    capacity,
    disk: () => disk,
    setFreeBytes: host.setFreeBytes,
    setDiskBytes: host.setDiskBytes,
    noticedShortage: host.noticedShortage,
    files: () => files,
    data: () => data,
    itemRuns: packs.runs,
    keeper: () => keeper,
    nodeId,
    lostIds: () => Array.from({ length: identity - 1 }, (_, index) => idOf(name, index + 1)),
    isSuspended: () => isSuspended,
    hasDaemon: () => daemon !== undefined,
    daemons: () => daemons,
    metrics: () => metrics,
    endReason: () => daemon?.endReason,
    temporary: () => daemon?.engine.temporary,
    isServing: () => daemon?.servesFrom !== undefined,
    servingMs: () => timeline.now() - (daemon?.servesFrom ?? timeline.now()),
    ask(act) {
      const life = daemon;
      return new Promise((resolve, reject) => {
        life?.process.enter(() => void act(life.engine.control).then(resolve, reject));
      });
    },
    startDaemon,
    stopDaemon(stopTasks) {
      const life = daemon;
      if (life?.servesFrom === undefined) return;
      life.servesFrom = undefined;
      life.process.enter(() => {
        void life.engine
          .stop({ stopTasks })
          .then(() => life.store.close())
          .then(() => timeline.after(0, () => end(life)));
      });
    },
    killDaemon() {
      if (daemon !== undefined) end(daemon);
    },
    freezeDaemon: () => daemon?.process.freeze(),
    thawDaemon: () => daemon?.process.thaw(),
    suspend() {
      if (!isOn) return;
      isSuspended = true;
      weather.setPower(name, false);
      daemon?.process.freeze();
      keeper.process().freeze();
    },
    resume() {
      if (!isSuspended) return;
      isSuspended = false;
      weather.setPower(name, true);
      keeper.process().thaw();
      daemon?.process.thaw();
    },
    cutPower() {
      if (!isOn) return;
      isOn = false;
      isSuspended = false;
      weather.setPower(name, false);
      if (daemon !== undefined) end(daemon);
      keeper.cutPower();
      data.cutPower();
    },
    loseDisk() {
      identity += 1;
      disk = createSimDisk(chance, watch.synced);
      keeper = newKeeper();
      files = createMemoryFiles({ clock });
      data = createSimData(clock, chance, watch.data);
    },
    loseKey() {
      if (daemon !== undefined) return;
      identity += 1;
      copiedKey = undefined;
    },
    features: () => features,
    install(next) {
      if (daemon === undefined) features = next;
    },
    takeKey(of) {
      copiedKey = of;
    },
    restorePower() {
      isOn = true;
      weather.setPower(name, true);
    },
  };
  return machine;
}

/** As long as a real peer id. Users type its start, and nodes show its end. */
function idOf(name: string, identity: number): NodeId {
  const short = `${name}.${identity.toString(36)}`;
  return (short.padEnd(52 - short.length, "_") + short) as NodeId;
}

function withDrivers(runner: Runner, clock: Clock, { drivers }: MachineOptions) {
  return { runner, drivers: drivers?.(clock, runner) ?? [] };
}
