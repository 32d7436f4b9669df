import { expect, it } from "vitest";

import type { Voice } from "../../../sim/network/voice.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

it("an owner renews its leases as soon as a voter reconnects", async () => {
  let requests = 0;
  const voice: Voice = (message) => {
    if (message.kind === "question" && message.question.kind === "lease") requests += 1;
    return message;
  };
  const cluster = await startVirtualCluster({
    rabbit: { voice, tags: ["rabbit"] },
    otter: {},
    badger: {},
  });
  const { id } = await cluster.submit("rabbit", 60_000, { type: "again", tags: ["rabbit"] });
  await cluster.reaches("rabbit", id, "RUNNING");
  requests = 0;
  await cluster.until("a periodic renewal", async () => requests > 0);

  requests = 0;
  cluster.move("rabbit");
  // The next periodic renewal is 3 s away.
  await cluster.pass(2_000);
  expect(requests).toBe(2);
});
