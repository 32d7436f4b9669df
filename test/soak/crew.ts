import { createCli } from "../support/cli.ts";
import {
  joinTestCluster,
  mortalLauncher,
  startTestCluster,
  type TestMember,
} from "../support/cluster.ts";
import { untilWhole } from "../support/hosts/views.ts";
import { freePort, type TestNode } from "../support/node.ts";
import { changeAt } from "./rotation.ts";

/** The nodes of a soak. The first half keeps running, and the others are restarted and replaced. */
export interface Crew {
  nodes(): readonly TestNode[];
  nameOf(node: TestNode): string;
  /** Restarts or replaces the next node, waits until all nodes are alive, and describes that. */
  change(): Promise<string>;
  dispose(): Promise<void>;
}

/** A new node must first fetch an hour's tasks, and the machine may be busy with other tests. */
const wholeWithinMs = 300_000;

/** `types` is the directory of the task types. */
export async function startCrew(types: string, size: number): Promise<Crew> {
  let hired = 0;
  const settings = ["--config", "/dev/null", "--types", types];
  const recruit = async (): Promise<TestMember> => ({
    name: `n${(hired += 1)}`,
    // A fixed port, so that its peers find it after a restart.
    args: ["--listen", `127.0.0.1:${await freePort()}`, "--slots", "1", ...settings],
    program: mortalLauncher,
    readyWithinMs: wholeWithinMs,
  });
  const members = await Promise.all(Array.from({ length: size }, recruit));
  const nodes = [...(await startTestCluster(members))];
  const names = members.map(({ name }) => name);
  const [guide] = nodes as [TestNode];

  /** Drains, stops and removes a node as an operator would, and adds a new one. */
  async function replace(index: number): Promise<string> {
    const leaver = nodes[index] as TestNode;
    const name = names[index] ?? "";
    const cli = createCli(guide.url);
    await expectDone(cli.blanket("drain", name));
    await leaver.kill("SIGTERM");
    await expectDone(cli.blanket("rm", "node", name, "-y"));
    const newcomer = await recruit();
    const joinedAt = performance.now();
    nodes[index] = await joinTestCluster(guide, newcomer);
    const seconds = Math.round((performance.now() - joinedAt) / 1_000);
    names[index] = newcomer.name;
    await leaver.dispose();
    return `${name} has left, ${newcomer.name} has joined in ${seconds} s`;
  }

  async function restart(index: number, signal: "SIGKILL" | "SIGTERM"): Promise<string> {
    const node = nodes[index] as TestNode;
    await node.kill(signal);
    nodes[index] = await node.restart();
    return `${names[index]} was ended by ${signal} and started again`;
  }

  let changes = 0;
  return {
    nodes: () => nodes,
    nameOf: (node) => names[nodes.indexOf(node)] ?? "",
    async change() {
      const { index, action } = changeAt(changes, size);
      changes += 1;
      const description =
        action === "replace" ? await replace(index) : await restart(index, action);
      await untilWhole(nodes, wholeWithinMs);
      return description;
    },
    async dispose() {
      await Promise.all(nodes.map((node) => node.kill("SIGKILL")));
      // In turn: deleting hours of results blocks the event loop, so others would time out.
      for (const node of nodes) await node.dispose();
    },
  };
}

async function expectDone(ended: Promise<{ code: number | null; err: string }>): Promise<void> {
  const { code, err } = await ended;
  if (code !== 0) throw new Error(err);
}
