/**
 * Goal: many ids are worked at together and told in order, and failures hold nothing up.
 * Method: actions that the test lets end one by one; stdout, stderr and exit code are put back
 * after each test.
 */
import { syncBuiltinESMExports } from "node:module";
import timers from "node:timers/promises";

import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";

import { forEachId } from "../../../../src/cli/actions/for-each-id.ts";
import { BlanketError } from "../../../../src/core/errors.ts";

let told: string[] = [];

beforeEach(() => {
  told = [];
  for (const stream of [process.stdout, process.stderr]) {
    vi.spyOn(stream, "write").mockImplementation((text) => {
      told.push(String(text));
      return true;
    });
  }
});

afterEach(() => {
  vi.restoreAllMocks();
  process.exitCode = undefined;
});

test("answers are told in order, whichever comes first", async () => {
  const slow = Promise.withResolvers<string>();
  const acts: Record<string, () => Promise<string>> = {
    a: () => slow.promise,
    b: async () => {
      slow.resolve("a\n");
      return "b\n";
    },
  };
  await forEachId(["a", "b"], (id) => acts[id]?.() ?? Promise.resolve(""));
  expect(told).toEqual(["a\n", "b\n"]);
  expect(process.exitCode).toBeUndefined();
});

test("a failure that comes early waits for its turn, and the first one gives the exit code", async () => {
  const slow = Promise.withResolvers<string>();
  const acts: Record<string, () => Promise<string>> = {
    a: () => slow.promise,
    b: () => Promise.reject(new BlanketError("TASK_UNKNOWN", "no b.")),
    c: async () => {
      setImmediate(() => slow.resolve("a\n"));
      throw new BlanketError("TRANSITION_ILLEGAL", "not c.");
    },
    d: async () => "d\n",
  };
  await forEachId(["a", "b", "c", "d"], (id) => acts[id]?.() ?? Promise.resolve(""));
  expect(told).toEqual(["a\n", "blanket: no b.\n", "blanket: not c.\n", "d\n"]);
  expect(process.exitCode).toBe(4);
});

test("only so many are worked at at once", async () => {
  let running = 0;
  let most = 0;
  const ids = Array.from({ length: 30 }, (_, index) => String(index));
  await forEachId(ids, async (id) => {
    running += 1;
    most = Math.max(most, running);
    await new Promise(setImmediate);
    running -= 1;
    return `${id}\n`;
  });
  expect(told).toHaveLength(30);
  expect(most).toBe(8);
});

test.for([
  { perSecond: 2, failures: 0 },
  { perSecond: 0, failures: 64 },
])("at $perSecond requests a second, $failures ids give up", async ({ perSecond, failures }) => {
  vi.useFakeTimers();
  // The fake timers leave this module alone.
  const sleep = vi.spyOn(timers, "setTimeout");
  sleep.mockImplementation((ms) => new Promise((resolve) => setTimeout(resolve, ms)));
  syncBuiltinESMExports();
  onTestFinished(() => {
    vi.useRealTimers();
    sleep.mockRestore();
    syncBuiltinESMExports();
  });
  let room = perSecond;
  setInterval(() => (room = perSecond), 1_000);
  const limited = new BlanketError("REQUESTS_TOO_MANY", "wait.", { retryAfterSeconds: 1 });
  const act = async () => ((room -= 1) < 0 ? Promise.reject(limited) : "done\n");
  const done = forEachId(Array.from({ length: 64 }, String), act, 64);
  await vi.advanceTimersByTimeAsync(60_000);
  await done;
  expect([told.length, told.filter((line) => line !== "done\n").length]).toEqual([64, failures]);
});
