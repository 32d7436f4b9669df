/** Goal: the ranks of a gang can find each other. Method: clusters in virtual time. */
import { expect, it } from "vitest";

import { gangVariablesFeature, supportedFeatures } from "../../../../src/core/features.ts";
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

it("names an older node that could run a rank", async () => {
  const { machines, start, pass, at, apply } = await startGroupCluster(["rabbit", "otter"]);
  machines.otter.killDaemon();
  machines.otter.install(supportedFeatures.filter((name) => name !== gangVariablesFeature));
  await start("otter");
  await pass(3_000);
  await apply("flow", '[steps.a]\ncommand = "a"\ngang = 2');
  async function warnings(fields) {
    const submission = { type: "plain", environment: {}, tags: [], files: [], ...fields };
    return (await at((control) => control.submit(submission, "test"))).warnings;
  }
  const warning = expect.stringMatching(/otter.*BLANKET_INTERFACE/);
  expect(await warnings({ gang: 2 })).toContainEqual(warning);
  expect(await warnings({ type: "flow" })).toContainEqual(warning);
  expect(await warnings({ gang: 1, tags: ["rabbit"] })).not.toContainEqual(warning);
  expect(await warnings({})).not.toContainEqual(warning);
});

it.each(["127.0.0.1", "127.0.1.1", "localhost"])("finds the interface of %s", async (host) => {
  expect(await interfaceOf(host, "127.0.0.1")).toBe("lo");
});
