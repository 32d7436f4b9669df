/** Goal: `show` prints a run even if the only node that has its plan is away. */
import { expect, test } from "vitest";

import { describeGroup } from "../../../../src/cli/groups/explain.ts";
import { BlanketError } from "../../../../src/core/errors.ts";

const run = { id: "0e4f61d2-0000-4000-8000-000000000000", group: { kind: "workflow" } };

function describedWith(code) {
  const steps = () => Promise.reject(new BlanketError(code, "otter is unreachable."));
  return describeGroup({ steps }, run, {});
}

test("a plan that is out of reach is named, and any other error fails the command", async () => {
  expect(await describedWith("NODE_AWAY")).toContain("cannot be shown: otter is unreachable.");
  await expect(describedWith("SCOPE_EXCEEDED")).rejects.toMatchObject({ code: "SCOPE_EXCEEDED" });
});
