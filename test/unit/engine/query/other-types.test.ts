/**
 * Goal: a node that lacks a task's type says the same of a waiting task as one that has it.
 * Method: two whole engines in virtual time, of which one alone has the type.
 */
import { expect, it } from "vitest";

import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

it("names the type as other nodes have it", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: { types: [] } });
  const { id } = await cluster.submit("rabbit", 10, { tags: ["gpu"] });
  for (const name of ["rabbit", "otter"] as const) {
    expect(await cluster.reaches(name, id, "WAITING")).toMatchObject({ typeDigest: "plain" });
  }
});
