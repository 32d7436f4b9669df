import type { TestNode } from "../../../test/support/node.ts";
import { run } from "../command.ts";

/**
 * Bytes that the nodes on loopback have sent each other so far, all together, as the kernel counts
 * them: what is in TCP, without its own headers.
 */
export async function peerBytesSent(nodes: readonly TestNode[]): Promise<number> {
  return (await peerSockets(nodes)).reduce((sum, { bytes }) => sum + bytes, 0);
}

/** One end of a connection between nodes, and what it has sent. */
export interface PeerSocket {
  /** The local and the remote address. */
  readonly ends: string;
  readonly pid: number;
  readonly bytes: number;
  readonly packets: number;
}

export async function peerSockets(nodes: readonly TestNode[]): Promise<readonly PeerSocket[]> {
  const ports = (await Promise.all(nodes.map(peerPorts))).flat();
  // A connection has two ends here, and each counts what it sent.
  const filter = ports.flatMap((port) => [`sport = :${port}`, `dport = :${port}`]).join(" or ");
  const lines = (await run("ss", ["-tinpHO", `( ${filter} )`])).split("\n");
  return lines.map((line) => {
    const numberAfter = (name: string) => Number(new RegExp(`${name}(\\d+)`).exec(line)?.[1] ?? 0);
    return {
      ends: line.split(/\s+/).slice(3, 5).join(" "),
      pid: numberAfter("pid="),
      bytes: numberAfter(" bytes_sent:"),
      packets: numberAfter(" data_segs_out:"),
    };
  });
}

/** Where others reach the node. */
async function peerPorts(node: TestNode): Promise<readonly string[]> {
  const answer = await node.request("GET", "/ops/status/");
  const { network } = (await answer.json()) as {
    readonly network: { readonly addresses: readonly string[] };
  };
  return network.addresses.flatMap((address) => /\/tcp\/(\d+)/.exec(address)?.[1] ?? []);
}
