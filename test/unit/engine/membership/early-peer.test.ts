/**
 * Goal: a node that is found while it still starts knows who has found it.
 * Method: a whole engine on doubles, and a peer whose hello comes while the disk is being read.
 */
import { expect, it, onTestFinished } from "vitest";

import { supportedFeatures } from "../../../../src/core/features.ts";
import type { NodeId } from "../../../../src/core/ids.ts";
import type { Store } from "../../../../src/ports/store.ts";
import type { ManualClock } from "../../../doubles/manual-clock.ts";
import { createMemoryNetworks } from "../../../doubles/memory-network.ts";
import { createEngineWorld } from "../../../support/engine-world.ts";
import { memberOf, someVitals } from "../../../support/lone-member.ts";

it("a peer that dials while the address book is read is met", async () => {
  const otter = memberOf("otter", { features: supportedFeatures });
  const { engine, clock, dispose } = await createEngineWorld({}, (ports) => {
    const networks = createMemoryNetworks(ports);
    const peer = networks.join(otter.id);
    const hello = { kind: "hello", nonce: "otter", member: otter, rumours: [] } as const;
    peer.listen(
      {
        connected: (to) =>
          void peer.send(to, { kind: "member", message: hello, vitals: someVitals }),
        disconnected() {},
        message() {},
      },
      () => Promise.reject(new Error("it has nothing")),
    );
    void peer.start();
    peer.keepConnected("node-1" as NodeId, ["/memory/node-1"]);
    async function* scan(...[table, range]: Parameters<Store["scan"]>) {
      // Time for the peer to come.
      if (table === "member") await (ports.clock as ManualClock).run(2_000);
      yield* ports.store.scan(table, range);
    }
    const store = { ...ports.store, scan } as Store;
    return { ...ports, store, network: networks.join("node-1" as NodeId) };
  });
  onTestFinished(dispose);
  await clock.run(2_000);
  const nodes = await engine.control.nodes();
  expect(nodes).toContainEqual(expect.objectContaining({ name: "otter", state: "alive" }));
});
