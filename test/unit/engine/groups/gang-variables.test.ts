/** Goal: the ranks of a gang can find each other. Method: clusters in virtual time. */
import { expect, it } from "vitest";

import { interfaceOf } from "../../../../src/node/network-interface.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";

it.each([1, 5_000])(
  "gives two gangs that run for %d ms the ports of their own rank 0",
  async (runMs) => {
    const { job, ended, runsOf, script } = await startGroupCluster();
    script.a = script.b = { runMs };
    const fields = { gang: 3, ports: ["master", "side-car"] };
    for (const gang of [await job("a", fields), await job("b", fields)]) {
      expect((await ended(gang)).state).toBe("SUCCESS");
      const ranks = runsOf(gang.name).map(({ environment }) => environment);
      const first = ranks.find(({ BLANKET_RANK }) => BLANKET_RANK === "0");
      for (const rank of ranks) {
        expect(rank).toMatchObject({
          BLANKET_RANK0_PORT_MASTER: first.PORT_MASTER,
          BLANKET_RANK0_PORT_SIDE_CAR: first.PORT_SIDE_CAR,
          BLANKET_INTERFACE: `if-${rank.BLANKET_HOSTS.split(",")[rank.BLANKET_RANK]}`,
        });
      }
    }
  },
);

it.each(["127.0.0.1", "127.0.1.1", "localhost"])("finds the interface of %s", async (host) => {
  expect(await interfaceOf(host, "127.0.0.1")).toBe("lo");
});
