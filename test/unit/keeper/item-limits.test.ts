/**
 * Goal: each event of a pack's cgroup v2 goes to one item, and a report has only possible cuts.
 * Method: plain files stand in for the cgroup. test/e2e/keeper/pack-limits.test.ts has real kills.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { parseReport } from "../../../src/core/pack/report.ts";
import { createItemLimits } from "../../../src/keeper/pack/item-limits.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

test("a kill counts once, and the runner's memory does not count", async () => {
  const unified = await tempDirectory();
  const guard = createItemLimits({ limits: { memoryBytes: 1e6 }, cgroups: { unified } });
  function causeAt(kills: number, bytes: number) {
    writeFileSync(join(unified, "memory.events"), `oom ${kills}\noom_kill ${kills}\n`);
    writeFileSync(join(unified, "memory.stat"), `anon ${bytes}\n`);
    return guard.check()?.cause;
  }
  expect(causeAt(1, 0)).toBe("out-of-memory");
  expect(causeAt(1, 2e6)).toBeUndefined();
  expect(causeAt(1, 1e11)).toBe("out-of-memory");
});

test.each([
  [{ cuts: { stdout: [1, 50, 9] } }, "s"],
  [{ cuts: { stdout: [2, 50, 9] } }, undefined],
  [{ cuts: { stdout: [1, 1, 9] } }, undefined],
  [{ cuts: { stderr: "all" } }, undefined],
  [{ cause: 7 }, undefined],
])("an end with %j has the code %s", (details, code) => {
  const text = `[1]\n0\n${JSON.stringify(["s", 1, 10, 0, details])}\n`;
  expect(parseReport(text, ".").get(0)?.run?.code).toBe(code);
});
