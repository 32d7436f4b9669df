/**
 * Goal: simulated clusters break no promise and come to rest; and the simulation finds each flaw
 * that it has found once.
 * Method: the command `npm run sim` over the first seeds, which are the same lives each time, then
 * with each planted bug, up to the first seed that shows it.
 */
import { describe, expect, it } from "vitest";

import { bugNames } from "../sim/planted/bugs.ts";
import { runSimulator } from "../support/simulator.ts";

describe("the simulator", () => {
  it.each([
    { mode: "safety", seeds: "1000" },
    { mode: "liveness", seeds: "300" },
  ])("finds nothing in the first $seeds seeds of mode $mode", async ({ mode, seeds }) => {
    const { code, output } = await runSimulator("--mode", mode, "--seeds", seeds);
    if (code !== 0) expect.fail(output);
    console.log(`${mode}: ${output.match(/^.* virtual time$/gm)?.at(-1)}, nothing found`);
    expect(output).toMatch(/\d{5,} {2}command starts/);
  });

  it("finds nothing in the first 300 seeds of mode schedules", async () => {
    const { code, output } = await runSimulator("--mode", "schedules", "--seeds", "300");
    expect(code, output).toBe(0);
    expect(output).toMatch(/\d{3,} {2}schedule: backfill/);
  });

  it("finds nothing in the first 200 seeds of mode pools", async () => {
    const { code, output } = await runSimulator("--mode", "pools", "--seeds", "200");
    expect(code, output).toBe(0);
  });

  it("finds nothing in the first 200 seeds of mode groups", async () => {
    const { code, output } = await runSimulator("--mode", "groups", "--seeds", "200");
    expect(code, output).toBe(0);
    expect(output).toMatch(/\d{3,} {2}group reopened/);
  });

  it("finds nothing in the first 100 seeds of mode cleanups", async () => {
    const { code, output } = await runSimulator("--mode", "cleanups", "--seeds", "100");
    expect(code, output).toBe(0);
  });

  it("finds nothing in the first 100 seeds of mode gangs", async () => {
    const { code, output } = await runSimulator("--mode", "gangs", "--seeds", "100");
    expect(code, output).toBe(0);
  });

  it("finds nothing in the first 200 seeds of mode disasters", async () => {
    const { code, output } = await runSimulator("--mode", "disasters", "--seeds", "200");
    expect(code, output).toBe(0);
    expect(output).toMatch(/\d{3,} {2}recover/);
  });

  it.concurrent.for(bugNames)("finds the bug %s", async (bug, { expect: expectOfBug }) => {
    const { code, output } = await runSimulator("--seeds", "500", "--workers", "1", "--bug", bug);
    // Not 12: a text that is no longer there to be rewritten is a crash, too.
    expectOfBug([10, 11], output).toContain(code);
  });
});
