/**
 * Goal: no option of a task becomes a flag or a further mount field, and no report becomes a figure
 * that the store would refuse. Method: generated text.
 */
import { array, assert, constantFrom, oneof, property, string } from "fast-check";
import { expect, it } from "vitest";

import { readOptions, Refusal } from "../../src/adapters/driver-container/options.ts";
import { outcomeOf, parseReport } from "../../src/adapters/driver-container/outcome.ts";

const runs = { numRuns: Number(process.env["BLANKET_RUNS"] ?? 300) };
const joined = (...pieces: string[]) =>
  array(oneof(constantFrom(...pieces), string({ maxLength: 1 }))).map((all) => all.join(""));

it("accepts only values that stay text", async () => {
  const text = joined("/a", "/..", "b", ":", ",", "-", "ro", "\n", '"');
  const check = (key: string, value: string): void => {
    try {
      const { mounts, ...others } = readOptions({ image: "tiny", [key]: value });
      for (const other of Object.values(others)) expect(other ?? "").not.toMatch(/^-|[\s,"]/);
      for (const { source, target } of mounts) expect(source + target).toMatch(/^\/[^:,"\n]*$/);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
    }
  };
  await assert(property(constantFrom("image", "user", "network", "mounts"), text, check), runs);
});

it("makes whole numbers of any report", async () => {
  const keys = ["exit", "memory.peak", "memory.stat file", "cpu.stat usage_usec"];
  const text = joined(...keys.map((key) => `\n${key} `), "7", "99999999999", "-1", "1e9");
  const check = (rest: string): void => {
    const report = parseReport(`pids.current 1\nstarted 1\n${rest}`);
    const evidence = { runtime: "podman", report, limits: {}, message: "", hasOomFile: false };
    const { cause, exitCode, usage } = outcomeOf({ cause: "exited", at: 1, exitCode: 1 }, evidence);
    expect(cause === "lost" ? exitCode === undefined : exitCode < 256).toBe(true);
    for (const figure of Object.values(usage ?? {})) {
      expect(Number.isSafeInteger(figure) && figure >= 0).toBe(true);
    }
  };
  await assert(property(text, check), runs);
});
