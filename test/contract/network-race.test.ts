/**
 * Goal: a node with several addresses causes no warnings when all of them are dialled.
 * Method: two nodes on loopback, and two paths between them whose bytes the test passes on by hand.
 *
 * @module-tag smoke
 */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

import { expect, it, onTestFinished } from "vitest";

import { peerAddressOf } from "../../src/contract/config/peer-address.ts";
import { eventually } from "../support/eventually.ts";
import { libp2pPeer, newIdentity } from "../support/libp2p-peers.ts";
import type { TestPeer } from "../support/peers.ts";

async function started(): Promise<TestPeer> {
  const peer = libp2pPeer(await newIdentity());
  await peer.network.start();
  onTestFinished(() => peer.network.stop());
  return peer;
}

/** Takes connections, and leaves their input unread. */
async function holdingServer(): Promise<{ readonly port: number; readonly sockets: Socket[] }> {
  const sockets: Socket[] = [];
  const server = createServer((socket) => sockets.push(socket.on("error", () => undefined)));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return { port: (server.address() as AddressInfo).port, sockets };
}

it("a dial that loses a race in mid-handshake is not reported as a failed handshake", async () => {
  const ada = await started();
  const ben = await started();
  const { port } = peerAddressOf(ada.network.addresses()[0] ?? "");
  const [winner, loser] = [await holdingServer(), await holdingServer()];
  const places = [winner, loser].map((each) => `/ip4/127.0.0.1/tcp/${each.port}`);
  ben.network.keepConnected(ada.id, places);
  await eventually("both are dialled", () => winner.sockets.length * loser.sockets.length > 0);
  const [fast, slow] = [winner.sockets[0], loser.sockets[0]] as [Socket, Socket];
  const [fastEnd, slowEnd] = [connect(port, "127.0.0.1"), connect(port, "127.0.0.1")];
  for (const end of [fastEnd, slowEnd]) {
    end.on("error", () => undefined);
    onTestFinished(() => void end.destroy());
  }
  // Only the two messages that choose Noise come back, so both ends wait inside the handshake.
  slow.pipe(slowEnd);
  const negotiation = "\u0013/multistream/1.0.0\n\u0007/noise\n";
  await eventually("the handshake has begun", () => {
    const bytes = slowEnd.read(negotiation.length) as Buffer | null;
    return bytes !== null && slow.write(bytes);
  });
  await eventually("it is answered", () => slowEnd.readableLength > 0);
  fast.pipe(fastEnd).pipe(fast);
  await eventually("the link is there", () => ben.isConnected(ada.id));
  slowEnd.pipe(slow);
  await eventually("the loser has been closed", () => slow.closed);
  slowEnd.end().resume();
  await eventually("ada has seen that", () => slowEnd.closed);
  await ben.network.request(ada.id, "are you there?", new AbortController().signal);
  expect(ada.network.status().refusedHandshakes).toBe(0);
});
