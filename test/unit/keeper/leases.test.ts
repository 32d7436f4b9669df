/**
 * Goal: what is leased lives as long as its lease says and no longer, though timers stand still
 * while the machine sleeps.
 * Method: made-up timers, and beside them a clock since boot that also runs when they do not.
 */

import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";

import { createLeases } from "../../../src/keeper/leases.ts";

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

interface One {
  readonly name: string;
  leaseUntilMs: number | undefined;
}

/** Leases from second 1,000 after boot on. What lapses is gone at once, unless it is `stubborn`. */
function open(...names: readonly string[]) {
  let slept = 0;
  const started = performance.now();
  const sinceBootMs = (): number => 1_000_000 + performance.now() - started + slept;
  const live = new Map<string, One>(
    names.map((name) => [name, { name, leaseUntilMs: undefined as number | undefined }]),
  );
  const lapsed: string[] = [];
  const leases = createLeases(
    () => live.values(),
    (ones) => {
      for (const { name } of ones) {
        lapsed.push(name);
        if (name !== "stubborn") live.delete(name);
      }
    },
    sinceBootMs,
  );
  return {
    lapsed,
    leases,
    extend(name: string, leaseMs: number): void {
      const one = live.get(name);
      if (one !== undefined) leases.extend(one, leaseMs === 0 ? 0 : sinceBootMs() + leaseMs);
    },
    sleep(ms: number): void {
      slept += ms;
    },
  };
}

/** How late a lapse may be seen. */
const lookMs = 100;

describe("a lease", () => {
  it("ends what it leases when it is over, once, and costs nothing afterwards", () => {
    const { lapsed, extend } = open("short", "long");
    extend("long", 2_000);
    extend("short", 1_000);
    vi.advanceTimersByTime(999);
    expect(lapsed).toEqual([]);
    vi.advanceTimersByTime(lookMs + 1);
    expect(lapsed).toEqual(["short"]);
    vi.advanceTimersByTime(1_000);
    expect(lapsed).toEqual(["short", "long"]);
    vi.advanceTimersByTime(lookMs);
    expect(vi.getTimerCount()).toBe(0);
  });

  it("is over soon after the machine wakes up, however long its timer had to go", () => {
    const { lapsed, extend, sleep } = open("asleep");
    extend("asleep", 15_000);
    vi.advanceTimersByTime(1_000);
    sleep(14_001);
    vi.advanceTimersByTime(lookMs);
    expect(lapsed).toEqual(["asleep"]);
  });

  it("can't be extended once it is over, though nobody has noticed yet", () => {
    const { lapsed, extend, sleep } = open("late");
    extend("late", 15_000);
    sleep(15_000);
    extend("late", 15_000);
    vi.advanceTimersByTime(1);
    expect(lapsed).toEqual(["late"]);
  });

  it("of 0 ends it at once and for good, and is looked at until it is gone", () => {
    const { lapsed, extend } = open("stubborn");
    extend("stubborn", 15_000);
    extend("stubborn", 0);
    vi.advanceTimersByTime(1);
    expect(lapsed).toEqual(["stubborn"]);
    extend("stubborn", 15_000);
    vi.advanceTimersByTime(1);
    vi.advanceTimersByTime(lookMs);
    expect(lapsed).toEqual(["stubborn", "stubborn", "stubborn"]);
  });

  it("is seen to be over in time, however often others are extended", () => {
    const { lapsed, extend } = open("short", "busy");
    extend("short", 1_000);
    for (let ms = 0; ms < 1_000 + lookMs; ms += 10) {
      extend("busy", 15_000);
      vi.advanceTimersByTime(10);
    }
    expect(lapsed).toEqual(["short"]);
  });

  it("lasts until the latest time that was granted while it lasted", async () => {
    const leaseMs = fc.integer({ min: 1, max: 1_000 });
    const extensions = fc.array(fc.record({ afterMs: fc.integer({ min: 0, max: 300 }), leaseMs }));
    await fc.assert(
      fc.property(leaseMs, extensions, (first, more) => {
        const { lapsed, extend } = open("one");
        extend("one", first);
        let now = 0;
        let until = first;
        for (const { afterMs, leaseMs: next } of more) {
          if (now + afterMs >= until) break;
          now += afterMs;
          vi.advanceTimersByTime(afterMs);
          extend("one", next);
          until = Math.max(until, now + next);
        }
        vi.advanceTimersByTime(until - now - 1);
        expect(lapsed).toEqual([]);
        vi.advanceTimersByTime(1 + lookMs);
        expect(lapsed).toEqual(["one"]);
      }),
    );
  });

  it("is none for what was never leased", () => {
    const { lapsed, leases } = open("free");
    leases.keep({ name: "free", leaseUntilMs: undefined });
    expect(leases.isOver(undefined)).toBe(false);
    expect(vi.getTimerCount()).toBe(0);
    expect(lapsed).toEqual([]);
  });
});
