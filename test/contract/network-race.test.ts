/**
 * Goal: dialling all addresses of a node causes no warnings, and a stop loses no message.
 * Method: two nodes on loopback, and paths between them whose bytes the test passes on by hand.
 *
 * @module-tag smoke
 */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

import { expect, it, onTestFinished } from "vitest";

import { peerAddressOf } from "../../src/contract/config/peer-address.ts";
import { eventually } from "../support/eventually.ts";
import { libp2pPeer, newIdentity } from "../support/libp2p-peers.ts";
import { numbered, type TestPeer } from "../support/peers.ts";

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

it("a node that stops keeps its connection until the peer has read its last message", async () => {
  const ada = await started();
  const ben = await started();
  const path = await holdingServer();
  ben.network.keepConnected(ada.id, [`/ip4/127.0.0.1/tcp/${path.port}`]);
  const toBen = await eventually("it is dialled", () => path.sockets[0] ?? false);
  const toAda = connect(peerAddressOf(ada.network.addresses()[0] ?? "").port, "127.0.0.1");
  // Ben reads late, and loses what is unread when ada closes, as after a TCP reset.
  toAda.on("data", (bytes) => setTimeout(() => toBen.write(bytes), 50));
  toAda.on("error", () => undefined).on("close", () => toBen.destroy());
  toBen.pipe(toAda);
  await eventually("they are linked", () => ada.isConnected(ben.id) && ben.isConnected(ada.id));

  ada.network.send(ben.id, numbered(1));
  await ada.network.stop();
  await eventually("ben has seen the stop", () => !ben.isConnected(ada.id));
  expect(ben.told).toContain(`message ${ada.id}`);
});
