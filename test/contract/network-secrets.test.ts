/**
 * Goal: during a rotation any two members can connect, and revoking a secret closes the connections
 * of non-members that used it.
 * Method: the libp2p adapter on loopback.
 */
import { expect, onTestFinished, test } from "vitest";

import { hexOf } from "../../src/core/ids.ts";
import { eventually } from "../support/eventually.ts";
import { libp2pPeer, newIdentity, testSecret } from "../support/libp2p-peers.ts";

const [old, next] = [hexOf(testSecret), "ab".repeat(32)];

async function start(...secrets: readonly string[]) {
  const peer = libp2pPeer(await newIdentity());
  peer.network.useSecrets(secrets, []);
  await peer.network.start();
  onTestFinished(() => peer.network.stop());
  return peer;
}

test.each([
  ["has not switched", [old, next], [next]],
  ["has switched", [next, old], [old, next]],
])("a dialler that %s tries its other secret", async (_what, own, theirs) => {
  const [ada, ben] = [await start(...own), await start(...theirs)];
  ada.network.keepConnected(ben.id, ben.network.addresses());
  await eventually("they are connected", () => ada.network.status().connected.length === 1);
  expect(ada.network.status().rejectedBy).toEqual([]);
});

test("revoking a secret keeps only the connections of members", async () => {
  const [ada, ben, eve] = [await start(old), await start(old), await start(old)];
  const addresses = ada.network.addresses();
  for (const { network } of [ben, eve]) network.keepConnected(ada.id, addresses);
  await eventually("both are connected", () => ada.network.status().connected.length === 2);

  ada.network.useSecrets([next], [ben.id]);
  await eventually("eve is disconnected", () => eve.network.status().connected.length === 0);
  eve.network.keepConnected(ada.id, addresses);
  await eventually("eve is rejected", () => eve.network.status().rejectedBy?.length === 1);
  expect(ada.network.status().connected).toEqual([ben.id]);
});
