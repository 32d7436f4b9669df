/** Goal: a node with accounts does not start temporary nodes, which the cluster would refuse. */
import { expect, test } from "vitest";

import type { NodeConfig } from "../../../../src/contract/config/config.ts";
import { findLocalUsers } from "../../../../src/node/local/local-users.ts";

test("accounts and [allocations] together are an error at start-up", async () => {
  const config = { accounts: ["@lab"], taskUser: "nobody", allocations: { short: {} } };
  await expect(findLocalUsers(config as unknown as NodeConfig)).rejects.toMatchObject({
    code: "CONFIG_INVALID",
    message: expect.stringContaining("[allocations]"),
  });
});
