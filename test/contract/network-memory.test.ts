/**
 * Goal: the networks in memory, which tests of whole clusters run on, keep what the port promises.
 * Method: the suite of the port, on a clock that is moved until what is awaited is there.
 */
import { describe, expect, it } from "vitest";

import type { NodeId } from "../../src/core/ids.ts";
import { createManualClock } from "../doubles/manual-clock.ts";
import { createMemoryNetworks } from "../doubles/memory-network.ts";
import { eventually } from "../support/eventually.ts";
import { endlessly, numbered, peerOn, type TestPeer } from "../support/peers.ts";
import { ada, ben } from "../support/values.ts";
import { describeNetwork, type NetworkHarness } from "./network.ts";

function inMemory(): NetworkHarness {
  const clock = createManualClock();
  const networks = createMemoryNetworks({ clock });

  async function peer(name: string, address?: string): Promise<TestPeer> {
    const id = name as NodeId;
    const started = peerOn(id, networks.join(id, address === undefined ? {} : { address }));
    await started.network.start();
    return started;
  }

  return {
    peer,
    async mortal(name, addresses) {
      const { id, network, answer } = await peer(name);
      answer(endlessly);
      network.keepConnected(undefined, addresses);
      return { id, addresses: network.addresses(), kill: () => networks.crash(id) };
    },
    until: async (what, condition) => {
      await eventually(what, async () => {
        await clock.run(100);
        return condition();
      });
    },
    dispose: async () => undefined,
  };
}

describeNetwork("memory", inMemory);

describe("a cut between nodes in memory", () => {
  it("loses what they say, is noticed, and heals", async () => {
    const clock = createManualClock();
    const networks = createMemoryNetworks({ clock }, { latencyMs: () => 5 });
    const [one, other] = [ada, ben].map((id) => peerOn(id, networks.join(id))) as [
      TestPeer,
      TestPeer,
    ];
    await Promise.all([one.network.start(), other.network.start()]);
    one.network.keepConnected(ben, other.network.addresses());
    await clock.run(100);
    networks.cut(ada, ben);
    expect(one.network.send(ben, numbered(1))).toBe(true);
    await clock.run(60_000);
    expect(other.told).toEqual(["connected ada", "disconnected ada"]);
    networks.heal();
    await clock.run(2_000);
    expect(one.told).toEqual(["connected ben", "disconnected ben", "connected ben"]);
  });
});
