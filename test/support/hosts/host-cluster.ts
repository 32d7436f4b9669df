import { launcher, createCli } from "../cli.ts";
import { untilVoters } from "../cluster.ts";
import { freePort, startTestNode, type TestNode, type TestNodeOptions } from "../node.ts";
import { type Each, type Host, type HostNetwork, startHostNetwork } from "./network.ts";

/** A cluster of real nodes, each on a host of its own, with its own address and the usual port. */
export interface HostCluster<Names extends readonly string[]> {
  readonly network: HostNetwork<Names>;
  readonly hosts: Each<Names, Host>;
  /** As they were last started, in the order of the hosts. */
  readonly nodes: Each<Names, TestNode>;
  /** Starts the node of that host again, without any flag of a cluster, and waits for it. */
  restart(host: Host): Promise<TestNode>;
  /** Ends all hosts, and removes all data. */
  dispose(): Promise<void>;
}

/** How a node is started on a host, where that has parts of its own. */
export type Equip = (host: Host) => Pick<TestNodeOptions, "program" | "dataDirectory">;

const plain: Equip = ({ enter }) => ({ program: ["nsenter", ...enter, launcher] });

/** Starts one node on each host, the first alone and the others with its token. */
export async function startHostCluster<const Names extends readonly string[]>(
  names: Names,
  args: readonly string[],
  equip = plain,
): Promise<HostCluster<Names>> {
  const network = await startHostNetwork(names);
  const { hosts } = network;
  const nodes: TestNode[] = [];

  async function dispose(): Promise<void> {
    await network.dispose();
    await Promise.all(nodes.map((node) => node.dispose()));
  }

  try {
    const [founder, ...others] = hosts;
    if (founder === undefined) throw new Error("a cluster has a first host");
    const first = await startNodeOn(founder, args, equip);
    nodes.push(first);
    const token = (await createCli(first.url).output("token")).trim();
    const joining = others.map((host) => startNodeOn(host, [...args, "--join", token], equip));
    nodes.push(...(await Promise.all(joining)));
    await Promise.all(nodes.map(untilVoters));
  } catch (error) {
    await dispose();
    throw error;
  }

  return {
    network,
    hosts,
    nodes: nodes as Each<Names, TestNode>,
    dispose,
    async restart(host) {
      const index = hosts.indexOf(host);
      const node = await nodes[index]?.restart(args);
      if (node === undefined) throw new Error(`${host.name} has no node`);
      nodes[index] = node;
      return node;
    },
  };
}

export async function startNodeOn(
  host: Host,
  args: readonly string[],
  equip = plain,
): Promise<TestNode> {
  const port = await freePort();
  await host.open(port);
  return startTestNode({
    ...equip(host),
    args,
    port,
    readyWithinMs: 180_000,
    // The default, which the suites replace by a free port.
    environment: { BLANKET_LISTEN: "" },
  });
}
