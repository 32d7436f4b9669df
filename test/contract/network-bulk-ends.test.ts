/**
 * Goal: a bulk response is either read whole or fails, however its stream ends.
 * Method: one stream between two bare libp2p nodes on loopback, whose reader is behind.
 */
import { text } from "node:stream/consumers";

import { expect, it } from "vitest";

import { askInBulk } from "../../src/adapters/network-libp2p/bulk-streams.ts";
import type { SendWindow } from "../../src/adapters/network-libp2p/pacing/send-window.ts";
import { pack } from "../../src/contract/records/message-pack.ts";
import { frameHeader } from "../../src/contract/wire/framing.ts";
import { bareNode } from "../support/bare-node.ts";
import { eventually } from "../support/eventually.ts";
import { newIdentity } from "../support/libp2p-peers.ts";

const unlimited: SendWindow = {
  async send(bytes, write) {
    write(bytes);
    return new Uint8Array(0);
  },
};

/** The peer has sent all of "first last", and "last" still waits in the stream's buffer. */
async function unreadResponse(requestBody?: AsyncIterable<Uint8Array>) {
  const connected = Promise.withResolvers();
  const { node } = await bareNode(await newIdentity(), { connection: connected.resolve });
  const other = await bareNode(await newIdentity());
  const { signal } = new AbortController();
  await node.dial(other.node.listening()[0] ?? "", signal);
  const stream = await node.openControl(await connected.promise);
  const asked = askInBulk(stream, "request", signal, unlimited, requestBody);
  const remote = await eventually("the stream has arrived", () => other.streams[0]);
  const head = pack("response");
  remote.send(Buffer.concat([frameHeader(head.length), head]));
  const { body } = await asked;
  remote.send(Buffer.from("first "));
  await eventually("the reader is behind", () => stream.readStatus === "paused");
  remote.send(Buffer.from("last"));
  await remote.close();
  await eventually("all has arrived", () => stream.remoteWriteStatus === "closed");
  return { stream, remote, body };
}

it("a response fails if an abort discards its end", async () => {
  const { stream, body } = await unreadResponse();
  stream.abort(new Error("aborted by the test"));
  await expect(text(body)).rejects.toMatchObject({ code: "PEER_UNREACHABLE" });
});

it("a whole response stays readable after the peer has refused the rest of the request", async () => {
  const refused = Promise.withResolvers<void>();
  let hasFailed = false;
  async function* requestBody() {
    try {
      await refused.promise;
      yield Buffer.from("too late");
    } finally {
      hasFailed = true;
    }
  }
  const { stream, remote, body } = await unreadResponse(requestBody());
  remote.abort(new Error("reset by the test"));
  await eventually("the stream is reset", () => stream.status === "reset");
  refused.resolve();
  await eventually("the request's body has failed", () => hasFailed);
  expect(await text(body)).toBe("first last");
});
