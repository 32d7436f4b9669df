/**
 * A program for tests: a node's network alone, to be killed. Takes its key in hexadecimal, where to
 * listen, and whom to dial; prints its addresses as JSON once it listens.
 */
import type { NodeId } from "../../src/core/ids.ts";
import { libp2pPeer } from "./libp2p-peers.ts";
import { endlessly } from "./peers.ts";

const [key = "", listen = "", ...seeds] = process.argv.slice(2);
const identity = { id: "" as NodeId, privateKey: Buffer.from(key, "hex") };
const { network, answer } = libp2pPeer(identity, { listen: [listen] });
answer(endlessly);
await network.start();
for (const seed of seeds) network.keepConnected(undefined, [seed]);
process.stdout.write(JSON.stringify(network.addresses()));
