import { sleep } from "../../core/sleep.ts";
import type { Clock } from "../../ports/clock.ts";
import { createHandshakeSecrets } from "./handshake-secrets.ts";
import type { NodeListener } from "./libp2p-node.ts";
import { probeTcp } from "./tcp-probe.ts";

interface TwinSearch {
  /** In libp2p's protobuf format. */
  readonly privateKey: Uint8Array;
  /** In hexadecimal, the active one first. */
  readonly secrets: readonly string[];
  readonly addresses: readonly string[];
}

/** Bounds the delay at start-up after the machine's address has changed. */
const probeMs = 1_000;
const handshakeMs = 5_000;

/**
 * Returns an address at which another process proves that it has this node's key. Call it before
 * the node listens, or it finds itself. Usually nothing listens there, and no handshake is needed.
 */
export async function findTwin(
  clock: Clock,
  { privateKey, secrets: valid, addresses }: TwinSearch,
): Promise<string | undefined> {
  const probed = await Promise.all(
    addresses.map((address) => Promise.race([probeTcp([address]), sleep(clock, probeMs)])),
  );
  const open = addresses.filter((_address, at) => probed[at] === "open");
  if (open.length === 0) return undefined;

  const { createLibp2pNode } = await import("./libp2p-node.ts");
  const secrets = createHandshakeSecrets("");
  secrets.set(valid, []);
  const options = {
    privateKey,
    secrets,
    listen: [],
    mdns: false,
    clusterId: "",
    controlProtocol: "/unused",
  };
  const node = await createLibp2pNode(options, identifyOnly);
  await node.start();
  const signal = AbortSignal.timeout(handshakeMs);
  const peers = await Promise.all(open.map((at) => node.dial(at, signal).catch(() => undefined)));
  await node.stop();
  return open.find((_address, at) => peers[at] === node.id);
}

/** Treats every peer as linked, so that a dial ends as soon as the handshake has identified it. */
const identifyOnly: NodeListener = {
  isLinked: () => true,
  isDirectMember: () => false,
  connection() {},
  control() {},
  bulk() {},
  refused() {},
  dialled() {},
  found() {},
  gossip: { message: () => false, dropped() {} },
};
