import { encodeFrame } from "../../src/contract/wire/frames.ts";
import type { NodeId } from "../../src/core/ids.ts";
import { limits } from "../../src/core/limits.ts";
import type { NodeView } from "../../src/core/membership/node-view.ts";
import type { PeerMessage } from "../../src/core/peer/message.ts";
import type { NodeRetention } from "../../src/core/spec/retention.ts";
import type { Submission } from "../../src/core/spec/submission.ts";
import type { TaskState } from "../../src/core/task/state.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import type { Control } from "../../src/ports/control/control.ts";
import type { Network, NetworkListener } from "../../src/ports/network.ts";
import type { MachineOptions } from "../sim/host/machine-options.ts";
import { createMachine, type Machine } from "../sim/host/machine.ts";
import { environmentOf } from "../sim/host/program.ts";
import { createSimProcess } from "../sim/host/sim-process.ts";
import { createSimNetwork } from "../sim/network/sim-network.ts";
import { plainVoices, type Voice } from "../sim/network/voice.ts";
import { createWeather, type Weather } from "../sim/network/weather.ts";
import { createTrace } from "../sim/trace.ts";
import { passTime } from "../sim/turns.ts";
import { simTypes, type SimType } from "../sim/types.ts";
import { createChance } from "./chance.ts";
import { isFound, type NotYet } from "./eventually.ts";
import { createTimeline } from "./timeline.ts";

/** What a node of the cluster is, beside its name. */
export interface VirtualMember extends Pick<
  MachineOptions,
  | "capacity"
  | "accounts"
  | "channels"
  | "courier"
  | "wrapFiles"
  | "publish"
  | "drivers"
  | "borrowing"
  | "gpus"
  | "gpuBusyMemoryBytes"
  | "hasGpuSlots"
  | "fairShare"
  | "timeoutMsMax"
  | "gpusPerOwner"
  | "formerId"
  | "strictEnvironment"
  | "acceptClusterTypes"
  | "transfers"
  | "confinesTasks"
  | "hasAccounts"
  | "sleeps"
  | "wakeOnLan"
  | "power"
> {
  /** The test starts it. */
  readonly isLate?: boolean;
  readonly tags?: readonly string[];
  readonly types?: readonly SimType[];
  readonly slots?: number;
  readonly retention?: NodeRetention;
  /** Whom it is told to join; the founder, unless they are named. */
  readonly joins?: readonly string[];
  /** What others hear of its messages, where that is not what it says. */
  readonly voice?: Voice;
  /** Receives the network listener of each of its daemons. */
  readonly onListen?: (listener: NetworkListener) => void;
}

/** Whole engines that reach each other, in virtual time: hours pass at once. */
export interface VirtualCluster<Name extends string> {
  readonly machines: Readonly<Record<Name, Machine>>;
  /** What lies between them. */
  readonly weather: Weather;
  /** How many commands were started there so far. */
  starts(name: Name): number;
  /** The machine gets another address; its connections end. */
  move(name: Name): void;
  /** Starts the daemons of these, and waits until they answer. */
  start(...names: readonly Name[]): Promise<void>;
  /** Lets that much time pass. */
  pass(ms: number): Promise<void>;
  /** What the node answers, as soon as it does. */
  ask<T>(name: Name, act: (control: Control) => Promise<T>): Promise<T>;
  /** Lets time pass until `look` finds something. */
  until<T>(what: string, look: () => Promise<T | NotYet>): Promise<T>;
  /** Hands in a task whose command runs that long. */
  submit(to: Name, runMs: number, fields?: Partial<Submission>): Promise<TaskView>;
  /** The task once that node shows it in this state. */
  reaches(name: Name, id: string, state: TaskState): Promise<TaskView>;
  /** The network of one more node, which the test plays, once it has a stream to this one. */
  stranger(to: Name): Promise<Network>;
  /** Waits until that node sees the other one so. */
  sees(name: Name, other: Name, state: NodeView["state"]): Promise<void>;
}

/** Virtual milliseconds that anything is waited for. */
const waitMsMax = 120_000;

/** Starts these nodes, the first one as the founder, and waits until all may vote. */
export async function startVirtualCluster<Name extends string>(
  members: Readonly<Record<Name, VirtualMember>>,
): Promise<VirtualCluster<Name>> {
  const timeline = createTimeline();
  const chance = createChance(7);
  const weather = createWeather(chance);
  const trace = createTrace(timeline, false);
  const fits = (message: PeerMessage): boolean =>
    encodeFrame(message).length <= limits.frameBytesMax;
  const voices = (name: string) => members[name as Name]?.voice ?? plainVoices(name);
  const network = createSimNetwork({ timeline, chance, weather, trace, fits, voices });
  const { attach } = network;
  network.attach = (process, id, name) => {
    const port = attach(process, id, name);
    const listen: Network["listen"] = (listener, bulk) => {
      members[name as Name]?.onListen?.(listener);
      port.listen(listener, bulk);
    };
    return { ...port, listen };
  };
  const startedOn: Name[] = [];
  const watch = {
    ended() {},
    synced() {},
    crashed(error: unknown) {
      throw error;
    },
  };
  const names = Object.keys(members) as Name[];
  const [founder = ""] = names;
  const machines = Object.fromEntries(
    names.map((name) => {
      const { tags = [], types = simTypes, slots = 1, joins = [founder] } = members[name];
      const seeds = () => (name === founder ? [] : joins.map(network.addressOf));
      const started = () => void startedOn.push(name);
      const machine = createMachine(
        { timeline, chance, weather, network, trace, watch: { ...watch, started } },
        {
          name,
          tags,
          types,
          slots,
          retention: members[name].retention ?? {},
          capacity: members[name].capacity,
          accounts: members[name].accounts,
          channels: members[name].channels,
          courier: members[name].courier,
          wrapFiles: members[name].wrapFiles,
          publish: members[name].publish,
          drivers: members[name].drivers,
          borrowing: members[name].borrowing,
          gpus: members[name].gpus,
          gpuBusyMemoryBytes: members[name].gpuBusyMemoryBytes,
          hasGpuSlots: members[name].hasGpuSlots,
          fairShare: members[name].fairShare,
          timeoutMsMax: members[name].timeoutMsMax,
          gpusPerOwner: members[name].gpusPerOwner,
          acceptClusterTypes: members[name].acceptClusterTypes,
          strictEnvironment: members[name].strictEnvironment,
          formerId: members[name].formerId,
          confinesTasks: members[name].confinesTasks,
          hasAccounts: members[name].hasAccounts,
          sleeps: members[name].sleeps,
          wakeOnLan: members[name].wakeOnLan,
          power: members[name].power,
          transfers: members[name].transfers,
          seeds,
          aheadMs: 0,
          clockRate: 1,
          asStored: (operation) => operation,
        },
      );
      // Simulations stall a directory now and then. Here that would only make tests depend on luck.
      Object.assign(machine.disk(), { directoryMs: () => 0.5 });
      return [name, machine];
    }),
  ) as Record<Name, Machine>;

  const pass = (ms: number): Promise<void> => passTime(timeline, timeline.now() + ms, () => false);

  async function ask<T>(name: Name, act: (control: Control) => Promise<T>): Promise<T> {
    let isOver = false;
    const answer = machines[name].ask(act).finally(() => (isOver = true));
    // Whoever asked hears of a failure; until then it is nobody's.
    answer.catch(() => undefined);
    await passTime(timeline, timeline.now() + waitMsMax, () => isOver);
    if (!isOver) throw new Error(`${name} does not answer`);
    return answer;
  }

  async function until<T>(what: string, look: () => Promise<T | NotYet>): Promise<T> {
    for (const end = timeline.now() + waitMsMax; timeline.now() < end; await pass(100)) {
      const found = await look();
      if (isFound(found)) return found;
    }
    throw new Error(`it does not happen: ${what}`);
  }

  const cluster: VirtualCluster<Name> = {
    machines,
    weather,
    starts: (name) => startedOn.filter((each) => each === name).length,
    move: network.move,
    async start(...more) {
      for (const name of more) machines[name].startDaemon();
      await until(`${more.join()} serve`, async () =>
        more.every((name) => machines[name].isServing()),
      );
    },
    pass,
    ask,
    until,
    submit: (to, runMs, fields = {}) =>
      ask(to, async (control) => {
        const environment = environmentOf(runMs, [0], false);
        const plain = { type: "plain", environment, tags: [], files: [] };
        return (await control.submit({ ...plain, ...fields }, "test")).task;
      }),
    reaches: (name, id, state) =>
      until(`${name} shows ${id} as ${state}`, async () => {
        const task = await ask(name, (control) => control.find(id));
        return task.state === state && task;
      }),
    async stranger(to) {
      const process = createSimProcess(timeline, watch.crashed);
      const port = network.attach(process, "stranger" as NodeId, "stranger");
      port.listen({ connected() {}, disconnected() {}, message() {} }, () =>
        Promise.reject(new Error("a stranger has nothing")),
      );
      await port.start();
      port.keepConnected(undefined, [network.addressOf(to)]);
      await until("the stranger is let in", () =>
        Promise.resolve(port.status().connected.length === 1),
      );
      return port;
    },
    async sees(name, other, state) {
      await until(`${name} sees ${other} ${state}`, async () => {
        const nodes = await ask(name, (control) => control.nodes());
        return nodes.some((node) => node.name === other && node.state === state);
      });
    },
  };
  const first = names.filter((name) => members[name].isLate !== true);
  for (const name of first) await cluster.start(name);
  for (const name of first) for (const other of first) await cluster.sees(name, other, "alive");
  // Whoever is to vote has been there for a while.
  await pass(5_000);
  return cluster;
}
