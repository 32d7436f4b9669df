/**
 * Goal: on a slow machine, a keeper that takes long to load is not killed and started over.
 * Method: the real keeper, held at a gate while the daemon's clock advances.
 */

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it, onTestFinished } from "vitest";

import { createKeeperRunner } from "../../../src/adapters/runner-keeper/runner-keeper.ts";
import { createManualClock } from "../../doubles/manual-clock.ts";
import { createSilentLog } from "../../doubles/silent-log.ts";
import { eventually } from "../../support/eventually.ts";
import { createTestKeeper } from "../../support/keeper.ts";

const realEntry = new URL("../../../dist/keeper/main.js", import.meta.url).href;

/** Resolves while the keeper waits at its gate. */
async function startSlowKeeper(lagMs) {
  const { dataDirectory, dispose } = createTestKeeper();
  const [keeperEntry, pid, gate] = ["slow.mjs", "pid", "gate"].map((name) =>
    join(dataDirectory, name),
  );
  writeFileSync(
    keeperEntry,
    `import * as fs from "node:fs";
fs.writeFileSync("${pid}", String(process.pid));
while (!fs.existsSync("${gate}")) await new Promise((resolve) => setTimeout(resolve, 20));
await import("${realEntry}");`,
  );
  const clock = createManualClock();
  const runner = createKeeperRunner(
    { clock: { ...clock, lagMs: () => lagMs }, log: createSilentLog() },
    { dataDirectory, keeperEntry },
  );
  onTestFinished(async () => {
    await runner.disconnect();
    await dispose();
  });
  await runner.start();
  await eventually("it loads", () => existsSync(pid));
  const openGate = () => writeFileSync(gate, "");
  return { clock, runner, openGate, pid: () => Number(readFileSync(pid, "utf8")) };
}

it.each([
  { lagMs: 0, loadMs: 50_000 },
  { lagMs: 2_000, loadMs: 100_000 },
])("a daemon with a lag of $lagMs ms waits $loadMs ms", async ({ lagMs, loadMs }) => {
  const { clock, runner, openGate, pid } = await startSlowKeeper(lagMs);
  await clock.run(loadMs);
  openGate();
  await eventually("it is connected", () => runner.status().connected);
  expect(runner.status().keeperPid).toBe(pid());
});

it("names the timeout if the keeper then exits by itself", async () => {
  const { clock, runner, openGate } = await startSlowKeeper(0);
  await clock.run(60_500);
  openGate();
  await eventually("it has failed", () => runner.status().problem);
  expect(runner.status().problem).toContain("it did not respond within 60 s");
});
