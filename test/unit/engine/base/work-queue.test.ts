/** The work queue alone, on a manual clock, with runs that end when the test says so. */
import { array, assert, property, constantFrom, tuple } from "fast-check";
import { describe, expect, it } from "vitest";

import { type AgainInMs, createWorkQueue } from "../../../../src/engine/base/work-queue.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createPlainMetrics } from "../../../doubles/plain-metrics.ts";

type Options = Parameters<typeof createWorkQueue<string>>[1];

const errorDelayMs = 70;

function createWorld(options: Partial<Options> = {}) {
  const clock = createManualClock();
  const metrics = createPlainMetrics();
  const session = { isRecovered: true };
  const runs: (readonly [key: string, atMs: number, retries: number])[] = [];
  const errors: (readonly [key: string, error: unknown])[] = [];
  const open = new Map<string, PromiseWithResolvers<AgainInMs>>();
  const overlaps: string[] = [];
  const queue = createWorkQueue<string>(
    { ports: { clock, metrics }, session },
    {
      name: "test",
      concurrency: 2,
      work(key, retries) {
        if (open.has(key)) overlaps.push(key);
        runs.push([key, clock.monotonic(), retries]);
        const run = Promise.withResolvers<AgainInMs>();
        open.set(key, run);
        return run.promise;
      },
      onError(error, key) {
        errors.push([key, error]);
        return errorDelayMs;
      },
      ...options,
    },
  );
  queue.start();
  return {
    queue,
    clock,
    metrics,
    session,
    runs,
    errors,
    open,
    overlaps,
    started: () => runs.map(([key]) => key),
    async add(...keys: string[]) {
      for (const key of keys) queue.add(key);
      await clock.run(0);
    },
    async end(key: string, result?: number | Error) {
      const run = open.get(key);
      open.delete(key);
      if (result instanceof Error) run?.reject(result);
      else run?.resolve(result);
      await clock.run(0);
    },
  };
}

describe("requests", () => {
  it("start after the caller has returned, and share one run", async () => {
    const { queue, clock, started, end } = createWorld();
    for (const key of ["a", "a", "a"]) queue.add(key);
    expect(started()).toEqual([]);
    await clock.run(0);
    await end("a");
    expect(started()).toEqual(["a"]);
    expect(queue.keys()).toEqual([]);
  });

  it("start in order, up to the concurrency", async () => {
    const { add, started, end } = createWorld();
    await add("a", "b", "c", "d");
    expect(started()).toEqual(["a", "b"]);
    await end("b");
    expect(started()).toEqual(["a", "b", "c"]);
  });

  it("during a run cause one more run, which does not wait for the returned delay", async () => {
    const { add, clock, started, end } = createWorld();
    await add("a");
    await add("a");
    await add("a");
    expect(started()).toEqual(["a"]);
    await end("a", 1_000);
    expect(started()).toEqual(["a", "a"]);
    await end("a");
    await clock.run(5_000);
    expect(started()).toEqual(["a", "a"]);
  });

  it("do not wait behind a key that waits for its own run", async () => {
    const { add, started } = createWorld();
    await add("a");
    await add("a");
    await add("b");
    expect(started()).toEqual(["a", "b"]);
  });

  it("are collected for the start delay", async () => {
    const { add, clock, runs } = createWorld({ startDelayMs: 25 });
    await add("a");
    await clock.run(20);
    await add("b");
    await clock.run(5);
    expect(runs).toEqual([
      ["a", 25, 0],
      ["b", 25, 0],
    ]);
  });

  it("with a delay run once, at the earliest of their times", async () => {
    const { queue, clock, runs, end } = createWorld();
    for (const delayMs of [300, 100, 200]) queue.addIn("a", delayMs);
    await clock.run(100);
    await end("a");
    await clock.run(1_000);
    expect(runs).toEqual([["a", 100, 0]]);
  });

  it.each([undefined, 1_000])("with a delay outlast a run that returns %s", async (result) => {
    const { queue, add, clock, runs, end } = createWorld();
    await add("a");
    queue.addIn("a", 100);
    await end("a", result);
    await clock.run(100);
    expect(runs.at(-1)).toEqual(["a", 100, 0]);
  });

  it("can be withdrawn", async () => {
    const { queue, clock, started } = createWorld();
    queue.add("a");
    queue.addIn("b", 10);
    for (const key of ["a", "b"]) queue.remove(key);
    await clock.run(100);
    expect(started()).toEqual([]);
  });

  it("are never lost, and never overlap, in any order of events", async () => {
    const step = tuple(
      constantFrom("add", "addIn", "end", "retry", "fail", "wait"),
      constantFrom("a", "b", "c"),
    );
    await assert(
      property(array(step, { maxLength: 40, size: "max" }), async (steps) => {
        const { queue, clock, open, overlaps, started, end } = createWorld();
        /** For each key, the number of runs that had started before its last request. */
        const requested = new Map<string, number>();
        for (const [kind, key] of steps) {
          const isRequest =
            kind === "retry" || kind === "fail" ? open.has(key) : kind.startsWith("add");
          if (isRequest) requested.set(key, started().length);
          if (kind === "add") queue.add(key);
          else if (kind === "addIn") queue.addIn(key, 50);
          else if (kind === "wait") await clock.run(30);
          else await end(key, { end: undefined, retry: 40, fail: new Error("failed") }[kind]);
          expect(open.size).toBeLessThanOrEqual(2);
        }
        await clock.run(100);
        for (const key of open.keys()) await end(key);
        for (const [key, before] of requested) expect(started().slice(before)).toContain(key);
        expect(overlaps).toEqual([]);
        expect(queue.keys()).toEqual([]);
      }),
    );
  });
});

describe("a run", () => {
  it("is repeated after the delay that it returns, and counted until the key is added", async () => {
    const { add, clock, runs, end } = createWorld();
    await add("a");
    for (const delayMs of [100, 200]) {
      await end("a", delayMs);
      await clock.run(delayMs);
    }
    await end("a", 400);
    await add("a");
    await end("a");
    await clock.run(1_000);
    expect(runs).toEqual([
      ["a", 0, 0],
      ["a", 100, 1],
      ["a", 300, 2],
      ["a", 300, 0],
    ]);
  });

  it("that fails is reported and retried", async () => {
    const { add, clock, runs, errors, end } = createWorld();
    const error = new Error("failed");
    await add("a");
    await end("a", error);
    await clock.run(errorDelayMs);
    expect(errors).toEqual([["a", error]]);
    expect(runs.at(-1)).toEqual(["a", errorDelayMs, 1]);
  });

  it("that throws at once does not stop the other keys", async () => {
    const { add, clock, errors } = createWorld({
      work() {
        throw new Error("failed");
      },
    });
    await add("a", "b");
    await clock.run(errorDelayMs);
    expect(errors.map(([key]) => key).toSorted()).toEqual(["a", "a", "b", "b"]);
  });

  it("can be awaited", async () => {
    const { queue, add, clock, end } = createWorld();
    await add("a");
    const settled: string[] = [];
    for (const key of ["a", "idle"]) void queue.settled(key).then(() => settled.push(key));
    await clock.run(0);
    expect([settled, queue.isRunning("a")]).toEqual([["idle"], true]);
    await end("a");
    expect([settled, queue.isRunning("a")]).toEqual([["idle", "a"], false]);
  });
});

describe("the queue", () => {
  it("starts nothing and leaves no timer after a stop", async () => {
    const { queue, add, clock, started, end } = createWorld({ startDelayMs: 25, scan() {} });
    await add("a");
    await clock.run(25);
    await add("a", "b");
    queue.addIn("c", 10);
    queue.reset();
    await add("d");
    queue.stop();
    await add("e");
    queue.addIn("f", 10);
    await end("a", 10);
    expect(clock.pending()).toBe(0);
    expect(started()).toEqual(["a"]);
  });

  it("drops its requests at a reset, but still waits for a run in progress", async () => {
    const { queue, add, clock, started, end } = createWorld();
    await add("a", "b", "dropped");
    queue.addIn("delayed", 10);
    queue.reset();
    await end("b");
    await add("a");
    await clock.run(100);
    expect(started()).toEqual(["a", "b"]);
    await end("a");
    expect(started()).toEqual(["a", "b", "a"]);
  });

  it("scans at its start, and once after resets when the store is loaded", async () => {
    let scans = 0;
    const { queue, clock, session } = createWorld({ scan: () => void (scans += 1) });
    expect(scans).toBe(1);
    session.isRecovered = false;
    queue.reset();
    queue.reset();
    await clock.run(1_000);
    expect(scans).toBe(1);
    session.isRecovered = true;
    await clock.run(1_000);
    expect(scans).toBe(2);
  });

  it("reports the keys that are due or running as its depth", async () => {
    const { queue, add, metrics } = createWorld();
    await add("a", "b", "c");
    await add("a");
    queue.addIn("delayed", 10);
    expect(metrics.queueDepth("test")).toBe(3);
    expect(queue.keys().toSorted()).toEqual(["a", "b", "c", "delayed"]);
  });
});
