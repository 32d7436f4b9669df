import { writeFileSync } from "node:fs";
import { join } from "node:path";

import type { TaskView } from "../../../src/core/task/task-view.ts";
import { mortalLauncher, startTestCluster } from "../../../test/support/cluster.ts";
import { startTestNode, type TestNode } from "../../../test/support/node.ts";
import { writeNvidiaSmi } from "../../../test/support/nvidia-smi.ts";
import { inDirectory, launcherOf, noopType } from "../bench-node.ts";
import type { BenchContext, Figure, Row } from "../figure.ts";
import { exactCpuMs } from "../process-facts.ts";
import { median } from "../statistics.ts";

interface Lab {
  readonly nodes: number;
  /** The cards come from `nvidia-smi`, and each size waits with two sets of tags. */
  readonly isMixed: boolean;
  readonly hasCap: boolean;
}

const labs: Readonly<Record<string, Lab>> = {
  "one node, cap": { nodes: 1, isMixed: false, hasCap: true },
  "one node, tags": { nodes: 1, isMixed: true, hasCap: false },
  "one node, tags, cap": { nodes: 1, isMixed: true, hasCap: true },
  "three nodes, tags, cap": { nodes: 3, isMixed: true, hasCap: true },
};

const sizes = [1, 2, 4].flatMap((gpus) =>
  [2, 4, 8].flatMap((cpus) => [8, 12, 16, 20, 24].map((gb) => ({ gpus, cpus, memory: `${gb}GB` }))),
);
const owners = ["ada", "ben", "cleo", "dev", "eva", "finn"];
const tasksPerRound = 100;

/** Two equal clusters take turns, so that the machine's other load affects both alike. */
export const keptCard: Figure = {
  id: "kept-card",
  title: "The daemons' CPU time while a card is kept and 270 sizes wait, to that while none wait",
  async measure(context) {
    const rows: Row[] = [];
    for (const [name, lab] of Object.entries(labs)) {
      const measured = await withLab(lab, context, (calm) =>
        withLab(lab, context, (crowded) => compare(lab, calm, crowded, context.quick ? 3 : 7)),
      );
      for (const row of measured) rows.push({ ...row, what: `${name}: ${row.what}` });
      context.say(`${name}: ${measured.map(({ value }) => value.toFixed(2)).join(", ")}`);
    }
    return rows;
  },
};

type Nodes = readonly [TestNode, ...TestNode[]];

/** Each node has eight cards, of which a task takes seven. */
function withLab<T>(lab: Lab, { against }: BenchContext, act: (nodes: Nodes) => Promise<T>) {
  return inDirectory(async (directory) => {
    const config = join(directory, "blanket.toml");
    const lines = [
      lab.hasCap ? "gpus_per_owner = 8" : "",
      'slots = 72\ntags = ["red", "blue"]\n[resources]\ncpus = 64\nmemory = "512GB"',
      lab.isMixed ? "" : "gpus = 8",
    ];
    writeFileSync(config, `${lines.join("\n")}\n`);
    writeFileSync(join(directory, "types/long.toml"), 'command = "sleep 3600"\n');
    if (lab.isMixed) writeNvidiaSmi(directory, { cards: Array.from({ length: 8 }, () => ({})) });
    const path = `PATH=${directory}:${process.env["PATH"]}`;
    const options = {
      args: ["--config", config, "--types", join(directory, "types"), "--listen", "127.0.0.1:0"],
      program: ["env", path, ...mortalLauncher.slice(0, -1), launcherOf(against)],
    };
    const nodes: Nodes =
      lab.nodes === 1
        ? [await startTestNode(options)]
        : await startTestCluster([
            { name: "a", ...options },
            { name: "b", ...options },
            { name: "c", ...options },
          ]);
    try {
      for (const index of nodes.keys()) {
        const task = { type: "long", timeout: "1d", resources: { gpus: 7 } };
        const token = await tokenFor(nodes[0], `holder${index}`);
        const { id } = await post<TaskView>(nodes[0], "/task/", task, token);
        await nodes[0].reaches(id, "RUNNING");
      }
      return await act(nodes);
    } finally {
      await Promise.all(nodes.map((node) => node.dispose()));
    }
  });
}

async function compare(lab: Lab, calm: Nodes, crowded: Nodes, rounds: number): Promise<Row[]> {
  const listMs = await crowd(lab, crowded);
  const rows: Row[] = [];
  for (const [way, run] of Object.entries({ "in an array": runArray, "one by one": runEach })) {
    for (const [kind, resources] of Object.entries({ plain: {}, "--cpus 1": { cpus: 1 } })) {
      const cost = (nodes: Nodes) => cpuMsPer(tasksPerRound, nodes, () => run(nodes[0], resources));
      const all: Round[] = [];
      for (let round = 0; round <= rounds; round += 1)
        all.push({ calmMs: await cost(calm), crowdedMs: await cost(crowded) });
      // The first round warms up.
      rows.push(ratioRow(`${kind} tasks ${way}`, all.slice(1)));
    }
  }
  const singleMs = await cpuMsPer(sizes.length, crowded, async () => {
    for (const task of waitingTasks([])) await post(crowded[0], "/task/", task);
  });
  return [
    ...rows,
    { what: "a submission of a new size, in a list", value: listMs, unit: "ms" },
    { what: "a submission of a new size, alone", value: singleMs, unit: "ms" },
  ];
}

type Round = Readonly<Record<"calmMs" | "crowdedMs", number>>;

function ratioRow(what: string, rounds: readonly Round[]): Row {
  const text = (side: keyof Round) => median(rounds.map((round) => round[side])).toFixed(1);
  return {
    what,
    value: median(rounds.map(({ calmMs, crowdedMs }) => crowdedMs / calmMs)),
    unit: "×",
    budget: { atMost: 1.5 },
    isRequired: true,
    note: `${text("crowdedMs")} to ${text("calmMs")} ms`,
  };
}

/**
 * Submits a task for each node that needs all of its cards, and then the sizes. Returns the CPU
 * time for one of those.
 */
async function crowd(lab: Lab, nodes: Nodes): Promise<number> {
  const [node] = nodes;
  for (const [index, { name }] of (await namesOf(node)).entries()) {
    const task = { type: "long", priority: 1, tags: [`node:${name}`], resources: { gpus: 8 } };
    await post(node, "/task/", task, await tokenFor(node, `large${index}`));
  }
  const tasks = (lab.isMixed ? [["red"], ["blue"]] : [[]]).flatMap(waitingTasks);
  const list = [...tasks, ...tasks];
  const timesMs: number[] = [];
  for (const owner of owners) {
    const token = await tokenFor(node, owner);
    timesMs.push(await cpuMsPer(list.length, nodes, () => post(node, "/task/", list, token)));
  }
  return median(timesMs);
}

async function namesOf(node: TestNode): Promise<readonly { name: string }[]> {
  return (await (await node.request("GET", "/node/")).json()) as { name: string }[];
}

function waitingTasks(tags: readonly string[]): readonly object[] {
  return sizes.map((resources) => ({ type: "long", timeout: "2d", tags, resources }));
}

async function runArray(node: TestNode, resources: object): Promise<void> {
  await runToEnd(node, { type: noopType, resources, array: { range: `1-${tasksPerRound}` } });
}

async function runEach(node: TestNode, resources: object): Promise<void> {
  for (let count = 0; count < tasksPerRound; count += 1)
    await runToEnd(node, { type: noopType, resources });
}

async function runToEnd(node: TestNode, task: object): Promise<void> {
  const { id, state } = await post<TaskView>(node, "/task/?wait=2m", task);
  if (state !== "SUCCESS") throw new Error(`Task ${id} is ${state}.`);
}

async function cpuMsPer(count: number, nodes: Nodes, act: () => Promise<unknown>): Promise<number> {
  const total = () => nodes.reduce((sum, node) => sum + exactCpuMs(node.process.pid ?? 0), 0);
  const before = total();
  await act();
  return (total() - before) / count;
}

async function tokenFor(node: TestNode, user: string): Promise<string> {
  return (await post<{ token: string }>(node, "/token/", { scope: "admin", user })).token;
}

async function post<T>({ url }: TestNode, path: string, body: object, token?: string): Promise<T> {
  const response = await fetch(url + path, {
    method: "POST",
    headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
    body: JSON.stringify(body),
  });
  // A list with a refused task has the status 207.
  if (response.status > 201) throw new Error(`${path} returned ${await response.text()}`);
  return (await response.json()) as T;
}
