/**
 * Goal: simulated clusters break no promise and come to rest; and the simulation finds each flaw
 * that it has found once.
 * Method: the command `npm run sim` over the seeds from BLANKET_SEED on, then with each planted
 * bug, from seed 1 up to the first that shows it.
 */
import { describe, expect, it } from "vitest";

import { bugNames } from "../sim/planted/bugs.ts";
import { missingCounts } from "../sim/required-counts.ts";
import { runSimulator } from "../support/simulator.ts";

const firstSeed = process.env["BLANKET_SEED"] ?? "1";

describe("the simulator", () => {
  it.each([
    { mode: "safety", seeds: "1000", often: /\d{5,} {2}command starts/ },
    { mode: "liveness", seeds: "300", often: /\d{5,} {2}command starts/ },
    { mode: "schedules", seeds: "300", often: /\d{3,} {2}schedule: backfill/ },
    { mode: "pools", seeds: "200", often: /\d{3,} {2}command starts/ },
    { mode: "groups", seeds: "200", often: /\d{3,} {2}group reopened/ },
    { mode: "cleanups", seeds: "100", often: /\d{3,} {2}command starts/ },
    { mode: "gangs", seeds: "100", often: /\d{3,} {2}command starts/ },
    { mode: "directories", seeds: "100", often: /\d{3,} {2}task of --here starts/ },
    { mode: "disasters", seeds: "200", often: /\d{3,} {2}recover/ },
    { mode: "lab", seeds: "100", often: /\d{3,} {2}a gang starts after its preemption/ },
    { mode: "data", seeds: "150", often: /\d{3,} {2}task with data starts/ },
  ])("finds nothing in $seeds seeds of mode $mode", async ({ mode, seeds, often }) => {
    const flags = ["--mode", mode, "--seed", firstSeed, "--seeds", seeds];
    const { code, output } = await runSimulator(...flags);
    if (code !== 0) expect.fail(output);
    console.log(`${mode}: ${output.match(/^.* virtual time$/gm)?.at(-1)}, nothing found`);
    expect(output).toMatch(often);
    expect(missingCounts(mode, output)).toEqual([]);
  });

  it.concurrent.for(bugNames)("finds the bug %s", async (bug, { expect: expectOfBug }) => {
    const { code, output } = await runSimulator("--seeds", "500", "--workers", "1", "--bug", bug);
    // Not 12: a text that is no longer there to be rewritten is a crash, too.
    expectOfBug([10, 11], output).toContain(code);
  });
});
