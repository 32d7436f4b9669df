import * as fc from "fast-check";
import { expect, test } from "vitest";

import { timetable } from "../../src/calendar/calendar.ts";
import { parseSchedule } from "../../src/contract/rest/schedule.ts";
import { withSettings } from "../../src/core/schedule/change.ts";
import { stepSchedule } from "../../src/core/schedule/step.ts";
import { timingOf } from "../../src/core/schedule/ticks.ts";
import { toDefinitionView } from "../../src/core/schedule/view.ts";
import {
  catchUpPolicies,
  overlapPolicies,
  scheduleDefaults,
} from "../../src/core/spec/schedule-definition.ts";

const settings = {
  numRuns: Number(process.env["BLANKET_RUNS"] ?? 300),
};
const start = Date.UTC(2027, 0, 1);
const task = { type: "plain", environment: {}, tags: [], files: [] };

const policies = fc.record({
  overlap: fc.constantFrom(...overlapPolicies),
  catchUp: fc.constantFrom(...catchUpPolicies),
  catchUpWindowMs: fc.constantFrom(0, 1_000, 30_000, 3_600_000),
  endAt: fc.integer({ min: start + 60_000, max: start + 2_000_000 }),
});

/** Few enough that no entry about skipped ticks is dropped. */
const steps = fc.array(
  fc.record({
    laterMs: fc.oneof(fc.nat(12_000), fc.nat(300_000)),
    // Negative if the node's clock was ahead until it learned the cluster's time.
    ableMs: fc.oneof(fc.integer({ min: -10_000, max: 20_000 }), fc.constant(Infinity)),
    isBusy: fc.boolean(),
  }),
  { minLength: 1, maxLength: 9 },
);

test("every due tick is fired, queued or recorded, exactly once and in order", async () => {
  const property = fc.property(policies, fc.constantFrom(1, 5, 60), steps, (policy, every, all) => {
    const definition = { ...scheduleDefaults, ...policy, when: `@every ${every}s`, task };
    const facts = { name: "job", by: "test", now: start, timetable };
    let schedule = withSettings(undefined, { definition }, facts);
    const table = timetable(timingOf("job", schedule));
    const fired: number[] = [];
    let now = start;
    for (const { laterMs, ableMs, isBusy } of all) {
      now += laterMs;
      const step = stepSchedule(schedule, {
        now,
        ableSince: now - ableMs,
        isBusy,
        timetable: table,
      });
      schedule = step.fired.length === 0 ? step.schedule : { ...step.schedule, firedAt: now };
      fired.push(...step.fired);
      if (isBusy && policy.overlap !== "allow") expect(step.fired).toEqual([]);

      const length = Math.floor((Math.min(now, policy.endAt) - start) / (every * 1_000));
      const due = Array.from({ length }, (_, index) => start + (index + 1) * every * 1_000);
      const kept = new Set([...fired, ...schedule.queue]);
      expect([...fired, ...schedule.queue]).toEqual(due.filter((tick) => kept.has(tick)));
      const left = due.filter((tick) => !kept.has(tick));
      const { skipped } = schedule;
      expect(skipped.reduce((sum, { count }) => sum + count, 0)).toBe(left.length);
      const isRecorded = (tick) => skipped.some(({ from, to }) => from <= tick && tick <= to);
      expect(left.filter((tick) => !isRecorded(tick))).toEqual([]);
    }
  });
  await fc.assert(property, settings);
});

const word = fc.stringMatching(/^[a-z]{1,8}$/);
const duration = fc.integer({ min: 1, max: 2_000_000_000 }).map((ms) => `${ms}ms`);
const time = (from: number) =>
  fc.integer({ min: from, max: from + 1e9 }).map((ms) => new Date(ms).toISOString());

const body = fc.record(
  {
    when: fc.constantFrom("30  2 * * *", " @every 90s", "@REBOOT", "R5/2027-01-31T00:00:00Z/P1M"),
    timezone: fc.constantFrom("UTC", "Europe/Berlin"),
    overlap: fc.constantFrom(...overlapPolicies),
    catchUp: fc.constantFrom(...catchUpPolicies),
    catchUpWindow: fc.oneof(duration, fc.constant(0)),
    jitter: fc.oneof(duration, fc.constant(0)),
    startAt: time(start),
    endAt: time(start + 1e9),
    nodes: fc.constantFrom(1, 128, "all", null),
    keepRuns: fc.integer({ min: 1, max: 10_000 }),
    source: fc.string({ unit: "grapheme" }),
    task: fc.record(
      {
        type: word,
        name: word.map((name) => `my-${name}`),
        environment: fc.dictionary(
          word.map((name) => name.toUpperCase()),
          fc.string(),
        ),
        tags: fc.array(word),
        priority: fc.integer({ min: -5, max: 5 }),
        timeout: fc.oneof(duration, fc.constant(0)),
      },
      { requiredKeys: ["type"] },
    ),
  },
  { requiredKeys: ["when", "task"] },
);

test("parsing the view of a definition gives the same definition", async () => {
  const property = fc.property(body, (given) => {
    const parsed = parseSchedule(JSON.parse(JSON.stringify(given)));
    const view = toDefinitionView({ ...parsed.definition, task: { ...parsed.task, files: [] } });
    expect(parseSchedule(JSON.parse(JSON.stringify(view)))).toEqual(parsed);
  });
  await fc.assert(property, settings);
});
