import { expect, onTestFinished } from "vitest";

import type { NodeView } from "../../../src/core/membership/node-view.ts";
import { startTestCluster } from "../../support/cluster.ts";
import { eventually } from "../../support/eventually.ts";
import { freePort, type TestNode } from "../../support/node.ts";
import { withinMs, type Build } from "./builds.ts";
import { call, getText } from "./requests.ts";

export const names = ["rabbit", "otter", "badger"];

/** Starts a node of `release` for each of the `names`. `replace` keeps `nodes` current. */
export async function startReleaseCluster(
  release: Build,
  args: readonly string[],
  programOf = (build: Build): readonly string[] => [build.launcher],
) {
  // After a full stop, nodes find each other only at their former ports.
  const argsOf = await Promise.all(
    names.map(async () => [...args, "--listen", `127.0.0.1:${await freePort()}`]),
  );
  const members = names.map((name, index) => ({
    name,
    args: argsOf[index],
    program: programOf(release),
  }));
  const nodes = [...(await startTestCluster(members))];
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.dispose()));
  });

  /** Starts a node that has been stopped. */
  async function start(index: number, build: Build): Promise<void> {
    nodes[index] = await (nodes[index] as TestNode).restart(argsOf[index], programOf(build));
  }

  /** Restarts one node with another build, and waits until all nodes see that. */
  async function replace(index: number, build: Build, signal: NodeJS.Signals): Promise<void> {
    const node = nodes[index] as TestNode;
    // A restart resets the counters.
    await expectNoRejectedData(node);
    await node.kill(signal);
    await start(index, build);
    await untilSeenRunning(nodes, names[index] as string, build);
  }

  return { nodes, start, replace };
}

async function untilSeenRunning(nodes: readonly TestNode[], name: string, { version }: Build) {
  for (const node of nodes) {
    const isSeen = async () => {
      const members = await call<NodeView[]>(node, "GET", "/node/");
      const isUpdated = members.some((one) => one.name === name && one.version === version);
      return isUpdated && members.every(({ state }) => state === "alive");
    };
    await eventually(
      `${node.url} sees all nodes alive and ${name} on ${version}`,
      isSeen,
      withinMs,
    );
  }
}

/** These counters rise if one version cannot read the other's messages or records. */
export async function expectNoRejectedData(node: TestNode): Promise<void> {
  const lines = (await getText(node, "/metrics")).split("\n");
  const counters = [
    "frames_refused",
    "records_damaged",
    "records_conflicting",
    "records_quarantined",
  ];
  for (const name of counters.map((counter) => `blanket_${counter}_total`)) {
    expect(lines.find((line) => line.startsWith(`${name} `))).toBe(`${name} 0`);
  }
}
