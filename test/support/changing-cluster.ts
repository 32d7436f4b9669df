import { readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished } from "vitest";

import { mapConcurrent } from "../../src/core/map-concurrent.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import { createCli, type Cli } from "./cli.ts";
import { joinTestCluster, startTestCluster } from "./cluster.ts";
import { eventually } from "./eventually.ts";
import type { TestNode } from "./node.ts";
import { bashTask } from "./tasks.ts";
import { tempDirectory } from "./temp-directory.ts";

/** Real nodes with a backlog, which an operator changes without pausing between commands. */
export interface ChangingCluster {
  node(name: string): TestNode;
  /** The command line against the newest node that is not among `except`. */
  cli(...except: readonly string[]): Cli;
  join(name: string): Promise<void>;
  /** Starts a node that was killed, and waits until all nodes see it. */
  restart(name: string): Promise<void>;
  /** Runs a task on the node, so that it has a log. */
  leaveLog(name: string): Promise<void>;
  /** Drains, stops and removes the node. */
  drainAway(name: string): Promise<void>;
  /** Evacuates the nodes together, then kills and removes them. */
  evacuateAway(...names: readonly string[]): Promise<void>;
  /** Expects that no task is HELD, each waiting one runs once, and no scheduled one runs. */
  expectBacklogIntact(): Promise<void>;
  expectLogsReadable(): Promise<void>;
}

const dayMs = 24 * 3_600_000;
const memberOf = (name: string) => ({ name, args: ["--listen", "127.0.0.1:0"] });

/** Starts the nodes a, b and c. Every third task is keyed, and every fourth is for tomorrow. */
export async function startChangingCluster(tasks: number): Promise<ChangingCluster> {
  const [a, b, c] = await startTestCluster([memberOf("a"), memberOf("b"), memberOf("c")]);
  const nodes = new Map(Object.entries({ a, b, c }));
  onTestFinished(async () => {
    await Promise.all([...nodes.values()].map((n) => n.dispose()));
  });
  const backlog = await submitBacklog([a, b, c], tasks);
  const logs = new Map<string, string>();

  const node = (name: string): TestNode => nodes.get(name) ?? expect.fail(`no node ${name}`);
  const newest = (...except: readonly string[]): TestNode =>
    node([...nodes.keys()].findLast((name) => !except.includes(name)) ?? "");
  const cli = (...except: readonly string[]): Cli => createCli(newest(...except).url);

  async function remove(names: readonly string[], signal: NodeJS.Signals): Promise<void> {
    await Promise.all(names.map((name) => node(name).kill(signal)));
    for (const name of names) await untilStopped(newest(...names), name);
    const removal = await cli(...names).blanket("rm", "node", ...names, "-y");
    expect(removal).toMatchObject({ code: 0, err: expect.not.stringContaining("unfinished") });
    for (const name of names) {
      await node(name).dispose();
      nodes.delete(name);
    }
  }

  return {
    node,
    cli,
    join: async (name) => void nodes.set(name, await joinTestCluster(newest(), memberOf(name))),
    async restart(name) {
      nodes.set(name, await node(name).restart());
      for (const observer of nodes.values()) {
        for (const other of nodes.keys()) await untilSeen(observer, other, ["alive"]);
      }
    },
    async leaveLog(name) {
      const { id } = await node(name).submit(
        bashTask(`echo on ${name}`, { tags: [`node:${name}`] }),
      );
      await node(name).reaches(id, "SUCCESS");
      logs.set(id, `on ${name}\n`);
    },
    async drainAway(name) {
      expect(await cli(name).blanket("drain", name)).toMatchObject({ code: 0 });
      await remove([name], "SIGTERM");
    },
    async evacuateAway(...names) {
      const drain = await cli(...names).blanket("drain", ...names, "--evacuate");
      expect(drain).toMatchObject({ code: 0, out: expect.stringContaining("is safe to remove") });
      await remove(names, "SIGKILL");
    },
    expectBacklogIntact: () => expectIntact([...nodes.values()], backlog),
    async expectLogsReadable() {
      for (const [id, text] of logs) expect(await cli().output("logs", id)).toBe(text);
    },
  };
}

export function untilStopped(observer: TestNode, name: string): Promise<void> {
  return untilSeen(observer, name, ["dead", "left"]);
}

async function untilSeen(
  observer: TestNode,
  name: string,
  states: readonly string[],
): Promise<void> {
  await eventually(`${name} is seen as ${states.join(" or ")}`, async () => {
    const response = await observer.request("GET", `/node/${name}`);
    return states.includes(((await response.json()) as { state: string }).state);
  });
}

interface Backlog {
  /** Each task appends its id to this file. */
  readonly witness: string;
  readonly tasks: readonly { readonly body: Record<string, unknown>; readonly id: string }[];
}

async function submitBacklog(nodes: readonly TestNode[], count: number): Promise<Backlog> {
  const witness = join(await tempDirectory(), "ran");
  const notBefore = new Date(Date.now() + dayMs).toISOString();
  const numbers = Array.from({ length: count }, (_, number) => number);
  const tasks = await mapConcurrent(numbers, 4, async (number) => {
    const body = bashTask(`echo $BLANKET_APP_TASK_ID >> ${witness}`, {
      ...(number % 4 === 0 ? { notBefore } : { tags: ["later"] }),
      ...(number % 3 === 0 && { key: `key-${number}` }),
    });
    const node = nodes[(number >> 1) % nodes.length] ?? expect.fail("no node");
    return { body, id: (await node.submit(body)).id };
  });
  return { witness, tasks };
}

async function expectIntact(
  nodes: readonly TestNode[],
  { witness, tasks }: Backlog,
): Promise<void> {
  const list = async (node: TestNode, states: string): Promise<readonly string[]> => {
    const response = await node.request("GET", `/task/?states=${states}&limit=2000`);
    return ((await response.json()) as readonly TaskView[]).map(({ id }) => id).toSorted();
  };
  const idsOf = (isScheduled: boolean): readonly string[] =>
    tasks.flatMap(({ id, body }) => ("notBefore" in body === isScheduled ? id : [])).toSorted();
  const [first = expect.fail("no node")] = nodes;
  for (const node of nodes) {
    await eventually("nothing is HELD", async () => (await list(node, "HELD")).length === 0);
  }
  for (const { body } of tasks.filter((task) => "key" in task.body)) {
    expect((await first.request("POST", "/task/", body)).status).toBe(200);
  }
  await first.request("POST", "/worker/", { tags: ["later", "bash", "unix"], count: 4 });
  await eventually(
    "the waiting tasks have run",
    async () => (await list(first, "WAITING,CLAIMED,RUNNING,HELD")).length === 0,
    60_000,
  );
  expect(readFileSync(witness, "utf8").trim().split("\n").toSorted()).toEqual(idsOf(false));
  expect(await list(first, "SCHEDULED")).toEqual(idsOf(true));
}
