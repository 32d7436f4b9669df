import { createCli } from "../support/cli.ts";
import {
  joinTestCluster,
  mortalLauncher,
  startTestCluster,
  type TestMember,
} from "../support/cluster.ts";
import { untilWhole } from "../support/hosts/views.ts";
import { freePort, type TestNode } from "../support/node.ts";

/** The nodes of a soak: the first half stays, the others come and go. */
export interface Crew {
  /** All that are there. */
  nodes(): readonly TestNode[];
  nameOf(node: TestNode): string;
  /** Does the next of three things to the next node, waits until all is whole, and says what. */
  change(): Promise<string>;
  dispose(): Promise<void>;
}

const size = 10;
/** A newcomer has an hour's tasks to fetch first, on a machine that may be busy with more. */
const wholeWithinMs = 300_000;

/** Starts ten nodes that know the task types in `types`. */
export async function startCrew(types: string): Promise<Crew> {
  let hired = 0;
  const settings = ["--config", "/dev/null", "--types", types];
  const recruit = async (): Promise<TestMember> => ({
    name: `n${(hired += 1)}`,
    // At a port that it keeps: others look for it there.
    args: ["--listen", `127.0.0.1:${await freePort()}`, "--slots", "1", ...settings],
    program: mortalLauncher,
    readyWithinMs: wholeWithinMs,
  });
  const members = await Promise.all(Array.from({ length: size }, recruit));
  const nodes = [...(await startTestCluster(members))];
  const names = members.map(({ name }) => name);
  const [guide] = nodes as [TestNode];

  /** Leaves as an operator has it leave, and another one takes its place. */
  async function replace(index: number): Promise<string> {
    const leaver = nodes[index] as TestNode;
    const name = names[index] ?? "";
    const cli = createCli(guide.url);
    await expectDone(cli.blanket("drain", name));
    await leaver.kill("SIGTERM");
    await expectDone(cli.blanket("rm", "node", name));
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
      const index = size / 2 + (changes % (size / 2));
      const way = changes % 3;
      changes += 1;
      const told =
        way === 2 ? await replace(index) : await restart(index, way === 0 ? "SIGKILL" : "SIGTERM");
      await untilWhole(nodes, wholeWithinMs);
      return told;
    },
    async dispose() {
      await Promise.all(nodes.map((node) => node.kill("SIGKILL")));
      // In turn: removing the results of hours holds up the loop for longer than the others wait.
      for (const node of nodes) await node.dispose();
    },
  };
}

async function expectDone(ended: Promise<{ code: number | null; err: string }>): Promise<void> {
  const { code, err } = await ended;
  if (code !== 0) throw new Error(err);
}
