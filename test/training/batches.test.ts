/**
 * Goal: docs/batches.md works with the model that it names.
 * Method: three nodes embed its texts with ONNX Runtime on CPUs.
 */
import { join } from "node:path";

import { expect, it } from "vitest";

import { startBatchGuide } from "../support/batch-guide.ts";
import { needs } from "../support/needs.ts";
import { testTool } from "../support/test-tools.ts";

needs("micromamba", "python3");

function similarity(a: readonly number[], b: readonly number[]): number {
  const product = a.reduce((sum, value, at) => sum + value * b[at], 0);
  return product / Math.hypot(...a) / Math.hypot(...b);
}

it("embeds 300 texts with six loads of the model, and 20 more with one", async () => {
  const { follow, embedTwice } = await startBatchGuide(
    join(await testTool("embedding"), "env/bin"),
  );
  await follow("The program");
  const vectors = await embedTwice();
  expect(new Set(Array.from(vectors.values(), ({ length }) => length))).toEqual(new Set([384]));
  const [otter, fish, rates] = ["015", "200", "015 b"].map((name) => vectors.get(name));
  expect(similarity(otter, fish)).toBeGreaterThan(similarity(otter, rates) + 0.3);
});
