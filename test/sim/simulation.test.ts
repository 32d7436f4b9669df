/**
 * Goal: whole clusters of the engine as it ships break no promise and come to rest, whatever
 * happens to their machines; a seed gives the same life each time; and the simulation can see.
 * Method: a few seeds of `npm run sim`, then the command itself with a planted bug. test/proof/
 * has the longer runs.
 */
import { execFile } from "node:child_process";
import { promisify } from "node:util";

import { describe, expect, it } from "vitest";

import { runSimulator, simulator } from "../support/simulator.ts";
import { simulate } from "./simulate.ts";
import { tellStory } from "./stories/stories.ts";

const run = promisify(execFile);
/** The capacity of a pipe on Linux. */
const pipeBytes = 65_536;

it("a simulated cluster does its work under faults, and comes to rest", async () => {
  const { finding, counts } = await simulate(21, "liveness");
  expect(finding).toBeUndefined();
  expect(counts.get("command starts")).toBeGreaterThan(10);
});

describe("simulated clusters", { tags: ["smoke"] }, () => {
  it.each([
    { mode: "safety", seeds: 16 },
    { mode: "liveness", seeds: 4 },
    { mode: "groups", seeds: 4 },
    { mode: "pools", seeds: 3 },
    { mode: "cleanups", seeds: 2 },
  ] as const)("break no promise in $seeds seeds of mode $mode", async ({ mode, seeds }) => {
    let starts = 0;
    for (let seed = 1; seed <= seeds; seed += 1) {
      const { finding, counts } = await simulate(seed, mode);
      if (finding !== undefined) expect.fail(`seed ${seed}: ${finding.message}`);
      starts += counts.get("command starts") ?? 0;
    }
    expect(starts).toBeGreaterThan(seeds * 10);
  });

  it("live the same life again with the same seed", async () => {
    const life = await simulate(7, "liveness");
    const { hash, counts, virtualMs } = life;
    expect(await simulate(7, "liveness", true)).toMatchObject({ hash, counts, virtualMs });
    expect((await simulate(8, "liveness")).hash).not.toBe(hash);
  });
});

describe("the command", { tags: ["smoke"] }, () => {
  it("finds a planted bug, and says how to see it again", async () => {
    const { code, output } = await runSimulator("--bug", "told-early", "--seeds", "50");
    expect(code).toBe(10);
    expect(output).toMatch(/safety, seed \d+.*: no majority has that on disk/);
    expect(output).toMatch(/npm run sim -- --seed \d+ --bug told-early --trace/);
  });

  it("prints the whole trace into a pipe that is read late", async () => {
    const { lines } = await tellStory("copied-disk", 8, true);
    const trace = lines.join("\n");
    expect(trace.length).toBeGreaterThan(2 * pipeBytes);

    // The reader takes one byte and then stalls, so most of the trace has to wait in the writer.
    const reader = "{ dd bs=1 count=1 2>/dev/null; sleep 2; cat; }";
    const script = `"$0" "$1" --story copied-disk --seed 8 --trace | ${reader}`;
    const { stdout } = await run("sh", ["-c", script, process.execPath, simulator], {
      maxBuffer: Infinity,
    });
    // Not toContain, which would print both texts if it fails.
    expect(stdout.includes(trace), `${stdout.length} of ${trace.length} characters`).toBe(true);
  });

  it("refuses what it does not know", async () => {
    expect(await runSimulator("--bug", "none")).toMatchObject({ code: 2 });
  });
});
