/**
 * Goal: the network on libp2p keeps what the port promises, and says where it can be reached.
 * Method: the suite of the port on real sockets of loopback; nodes that are killed are processes.
 *
 * @module-tag smoke
 */
import { networkInterfaces } from "node:os";

import { describe, expect, it, onTestFinished } from "vitest";

import type { Libp2pOptions } from "../../src/adapters/network-libp2p/network-libp2p.ts";
import { createAgingClock } from "../support/aging-clock.ts";
import { eventually } from "../support/eventually.ts";
import { libp2pPeer, newIdentity, spawnPeer, type TestIdentity } from "../support/libp2p-peers.ts";
import { freePort } from "../support/node.ts";
import type { TestPeer } from "../support/peers.ts";
import { describeNetwork, type NetworkHarness } from "./network.ts";

function onLoopback(): NetworkHarness {
  const identities = new Map<string, TestIdentity>();
  /** Where each node listens in all its lives. The kernel gives these ports to nobody else. */
  const places = new Map<string, string>();
  const peers: TestPeer[] = [];
  const kills: (() => void)[] = [];

  async function identityOf(name: string): Promise<TestIdentity> {
    const identity = identities.get(name) ?? (await newIdentity());
    identities.set(name, identity);
    return identity;
  }

  async function placeOf(name: string): Promise<string> {
    const place = places.get(name) ?? `/ip4/127.0.0.1/tcp/${await freePort()}`;
    places.set(name, place);
    return place;
  }

  return {
    async peer(name, listen) {
      const peer = libp2pPeer(await identityOf(name), {
        listen: [listen ?? (await placeOf(name))],
      });
      await peer.network.start();
      peers.push(peer);
      return peer;
    },
    async mortal(name, seeds) {
      const peer = await spawnPeer(await identityOf(name), await placeOf(name), seeds);
      kills.push(peer.kill);
      return peer;
    },
    until: async (what, condition) => {
      await eventually(what, condition);
    },
    async dispose() {
      for (const kill of kills) kill();
      await Promise.all(peers.map(({ network }) => network.stop()));
    },
  };
}

describeNetwork("libp2p", onLoopback);

describe.each(["lower", "higher"])("an old link to a node whose id is %s", (order) => {
  async function identities(): Promise<readonly [other: TestIdentity, own: TestIdentity]> {
    const [one, two] = [await newIdentity(), await newIdentity()];
    return one.id < two.id === (order === "lower") ? [one, two] : [two, one];
  }

  async function start(...peers: readonly TestPeer[]): Promise<void> {
    onTestFinished(async () => {
      await Promise.all(peers.map(({ network }) => network.stop()));
    });
    await Promise.all(peers.map(({ network }) => network.start()));
  }

  it("gives way to another process with its key, so that both are heard", async () => {
    const [key, own] = await identities();
    const { clock, age } = createAgingClock();
    const peer = libp2pPeer(own, {}, { clock });
    const twins = [libp2pPeer(key), libp2pPeer(key)] as const;
    await start(peer, ...twins);
    for (const twin of twins) {
      twin.network.keepConnected(own.id, peer.network.addresses());
      await eventually("it is linked", () => twin.isConnected(own.id));
      // Links that are new are not replaced.
      age();
    }
    await eventually("the first one is again", () => twins[0].times(`connected ${own.id}`) > 1);
    expect(peer.times(`connected ${key.id}`)).toBeGreaterThan(1);
  });

  it("stays while a node that is gone is sought at the same address", async () => {
    const [key, own] = await identities();
    const { clock, age } = createAgingClock();
    const [peer, other] = [libp2pPeer(own, {}, { clock }), libp2pPeer(key, {}, { clock })];
    await start(peer, other);
    other.network.keepConnected(own.id, peer.network.addresses());
    await eventually("it is linked", () => peer.isConnected(key.id));
    age();
    const gone = await newIdentity();
    peer.network.keepConnected(gone.id, other.network.addresses());
    // As a seed it is dialled together with the other one, and this tells that somebody answered.
    peer.network.keepConnected(undefined, other.network.addresses());
    await eventually("it was dialled", () => peer.network.status().seeds.includes(key.id));
    await peer.network.request(key.id, "are you there?", new AbortController().signal);
    expect([peer.told, other.told]).toEqual([[`connected ${key.id}`], [`connected ${own.id}`]]);
    expect(other.network.status().refusedHandshakes).toBe(0);
  });
});

describe("the addresses of a node on libp2p", () => {
  async function addressesOf(options: Partial<Libp2pOptions>): Promise<readonly string[]> {
    const { network } = libp2pPeer(await newIdentity(), options);
    await network.start();
    const addresses = network.addresses();
    await network.stop();
    return addresses;
  }

  it("are all those of its machine, loopback last", async () => {
    const addresses = await addressesOf({ listen: ["/ip4/0.0.0.0/tcp/0"] });
    const own = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
    const ipv4 = own.filter(({ family }) => family === "IPv4");
    const hosts = addresses.map((address) => address.split("/")[2]);
    expect(new Set(hosts)).toEqual(new Set(ipv4.map(({ address }) => address)));
    expect(hosts.at(-1)).toBe("127.0.0.1");
  });

  it("are those that it is told to advertise, where there are any", async () => {
    const advertise = ["/dns4/rabbit.example/tcp/8774"];
    expect(await addressesOf({ advertise })).toEqual(advertise);
  });

  it("must be of its machine", async () => {
    const elsewhere = addressesOf({ listen: ["/ip4/192.0.2.200/tcp/0"] });
    await expect(elsewhere).rejects.toMatchObject({ code: "CONFIG_INVALID" });
  });
});
