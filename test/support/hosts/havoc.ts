import { setTimeout as pause } from "node:timers/promises";

import type { TaskView } from "../../../src/core/task/task-view.ts";
import type { Chance } from "../chance.ts";
import { keeperPid, killKeeper, type TestNode } from "../node.ts";
import type { HostCluster } from "./host-cluster.ts";
import { cut, parted, type Host, type Trouble } from "./network.ts";
import type { Parts } from "./parts.ts";

interface Stricken {
  readonly host: Host;
  readonly parts: Parts;
  readonly node: TestNode;
  readonly restart: () => Promise<unknown>;
  /** Tasks whose commands were killed. */
  readonly killed: Set<string>;
  /** As long as a fault lasts. */
  readonly wait: () => Promise<void>;
}

/** What strikes a host, until it is over and the node is there again. */
type Fault = (stricken: Stricken) => Promise<void>;

const hostFaults: Readonly<Record<string, Fault>> = {
  async "daemon killed"({ node, restart, wait }) {
    await node.kill("SIGKILL");
    await wait();
    await restart();
  },
  async "daemon restarted"({ node, restart }) {
    await node.kill("SIGTERM");
    await restart();
  },
  async "daemon stopped"({ node, wait }) {
    await stopped(node.process.pid, wait);
  },
  async "keeper killed"({ node }) {
    await killKeeper(node.dataDirectory);
  },
  async "keeper stopped"({ node, wait }) {
    await stopped(keeperPid(node.dataDirectory), wait);
  },
  async "task killed"({ node, host, killed }) {
    const task = await runningOn(node, host);
    if (task === undefined) return;
    killed.add(task.id);
    signal(task.pid, "SIGKILL");
  },
  async "task stopped"({ node, host, wait }) {
    const task = await runningOn(node, host);
    if (task === undefined) return;
    signal(-task.pid, "SIGSTOP");
    await wait();
    signal(-task.pid, "SIGCONT");
  },
  "power cut": losePower,
  async "disk failing"(stricken) {
    stricken.parts.disk.fail();
    await stricken.wait();
    await losePower(stricken);
  },
  async "disk full"({ parts: { disk }, wait }) {
    disk.fill();
    await wait();
    disk.empty();
  },
  async "clock set"({ parts, wait }) {
    parts.setClock(3_600);
    await wait();
    parts.setClock(0);
  },
};

async function losePower({ parts, restart, wait }: Stricken): Promise<void> {
  parts.cutPower();
  await wait();
  parts.restorePower();
  await restart();
}

async function runningOn(node: TestNode, { name }: Host): Promise<TaskView | undefined> {
  const answer = await node.request("GET", `/task/?states=RUNNING&node=${name}`);
  const [task] = (await answer.json()) as readonly TaskView[];
  return task;
}

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch {
    // It has ended since it was looked for.
  }
}

/** Leases run out meanwhile, and the others give up what the node ran. */
const longFaultMs = 38_000;

/** What was done, and to whom. */
export interface Havoc {
  /** How often each fault struck. */
  readonly counts: ReadonlyMap<string, number>;
  /** Tasks whose commands were killed. */
  readonly killed: ReadonlySet<string>;
  /** When the last fault was over, by `performance.now()`. */
  readonly healedAt: number;
}

/**
 * Strikes all hosts and the network between them with one fault after the other, each in an order
 * of chance, until `enough` resolves; then ends those under way, and waits until all is well again.
 */
export async function wreakHavoc(
  cluster: HostCluster<readonly string[]>,
  partsOf: ReadonlyMap<Host, Parts>,
  chance: Chance,
  enough: Promise<unknown>,
): Promise<Havoc> {
  const { hosts, nodes, network } = cluster;
  const counts = new Map<string, number>();
  const killed = new Set<string>();
  const count = (name: string) => counts.set(name, (counts.get(name) ?? 0) + 1);
  const over = enough.then(() => false);
  /** Says whether faults go on after it. */
  const pauseFor = (leastMs: number) =>
    Promise.race([over, pause(leastMs + chance.below(9_000), true, { ref: false })]);
  const rest = () => pauseFor(1_000);
  const wait = async () => {
    await pauseFor(chance.holds(0.1) ? longFaultMs : 1_000);
  };

  async function strike(host: Host, parts: Parts): Promise<void> {
    const names = Object.keys(hostFaults);
    while (await rest()) {
      const node = nodes[hosts.indexOf(host)];
      const name = chance.pick(names);
      count(name);
      if (node === undefined) throw new Error(`${host.name} has no node`);
      const restart = () => cluster.restart(host);
      await hostFaults[name]?.({ host, parts, node, restart, killed, wait });
    }
  }

  async function disturb(): Promise<void> {
    while (await rest()) {
      const [name, troubles] = chance.pick(Object.entries(troublesAmong(chance.shuffled(hosts))));
      count(name);
      await network.have(...troubles);
      await wait();
      await network.have();
    }
  }

  await Promise.all([disturb(), ...[...partsOf].map(([host, parts]) => strike(host, parts))]);
  return { counts, killed, healedAt: performance.now() };
}

/** SIGSTOP, and SIGCONT after a while. */
async function stopped(pid: number | undefined, wait: () => Promise<void>): Promise<void> {
  if (pid === undefined) throw new Error("there is no such process");
  process.kill(pid, "SIGSTOP");
  await wait();
  process.kill(pid, "SIGCONT");
}

function troublesAmong(hosts: readonly Host[]): Readonly<Record<string, readonly Trouble[]>> {
  const [one, other] = hosts as readonly [Host, Host];
  return {
    "cable out": [{ kind: "unplugged", host: one }],
    "one way cut": [cut(one, other)],
    partition: parted(hosts.slice(0, 2), hosts.slice(2)),
    "loss and delay": [
      { kind: "loss", percent: 20 },
      { kind: "delay", ms: 200 },
    ],
  };
}
