import type { NodeView } from "../../../src/core/membership/node-view.ts";
import { createCli } from "../cli.ts";
import { eventually } from "../eventually.ts";
import type { TestNode } from "../node.ts";
import { startNodeOn } from "./host-cluster.ts";
import { startBehindNat } from "./nat.ts";
import { type Host, startHostNetwork } from "./network.ts";

export async function viewFrom(node: TestNode, name: string): Promise<NodeView> {
  return (await (await node.request("GET", `/node/${name}`)).json()) as NodeView;
}

/** One public server, with a home and an office machine behind separate NATs. Fills `ends`. */
export async function startSites(ends: (() => unknown)[]) {
  const network = await startHostNetwork(["server", "spare", "homegate", "officegate"]);
  ends.push(() => network.dispose());
  const [serverHost, spareHost, homeGate, officeGate] = network.hosts;
  // At home, the office's address is the router's, which refuses. In the office, home's is unused.
  const hidden = await Promise.all([
    startBehindNat(homeGate, "home", { gateway: "192.168.1.20", address: "192.168.1.10" }),
    startBehindNat(officeGate, "office", { gateway: "192.168.1.1", address: "192.168.1.20" }),
  ]);
  ends.push(...hidden.map((host) => () => host.dispose()));

  async function start(host: Host, ...args: readonly string[]): Promise<TestNode> {
    const node = await startNodeOn(host, ["--slots", "2", "--tags", host.name, ...args]);
    ends.push(() => node.dispose());
    return node;
  }

  const server = await start(serverHost);
  const joining = ["--join", (await createCli(server.url).output("token")).trim()];
  const [home, office] = await Promise.all([
    start(hidden[0], ...joining),
    start(hidden[1], ...joining),
  ]);
  await untilRelay(home, "server");
  const startSpare = () => start(spareHost, ...joining);
  return { network, serverHost, homeHost: hidden[0], server, home, office, startSpare };
}

function untilRelay(home: TestNode, relay: string): Promise<unknown> {
  return eventually(
    `home reaches the office through ${relay}`,
    async () => (await viewFrom(home, "office")).relay === relay,
    60_000,
  );
}
