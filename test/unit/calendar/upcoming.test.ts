import { expect, test } from "vitest";

import { timetable } from "../../../src/calendar/calendar.ts";
import { withSettings } from "../../../src/core/schedule/change.ts";
import { previewOf, upcomingOf } from "../../../src/core/schedule/upcoming.ts";
import { scheduleDefaults } from "../../../src/core/spec/schedule-definition.ts";

const now = Date.parse("2027-01-04T10:07:00Z");
const day = { withinMs: 86_400_000, stepMs: 900_000, limit: 50 };
const task = { type: "echo_task", environment: {}, tags: [], files: [] };

function stored(name: string, when: string, paused = false) {
  const settings = { definition: { ...scheduleDefaults, when, task }, paused };
  return { name, value: withSettings(undefined, settings, { name, now, by: "local", timetable }) };
}

test("a dense schedule lists one tick a step, and a sparse one all of its ticks", () => {
  const all = [stored("nightly", "30 2 * * *"), stored("pulse", "* * * * * *")];
  const [pulse, nightly] = upcomingOf(all, day, { now, timetable }).schedules;
  expect(pulse).toMatchObject({ name: "pulse", isDense: true });
  expect(pulse?.ticks).toHaveLength(97);
  expect(nightly).toEqual({ name: "nightly", isDense: false, ticks: ["2027-01-05T02:30:00.000Z"] });
});

test("the total counts due schedules beyond the limit, but no paused or later ones", () => {
  const all = [
    stored("daily", "@daily"),
    stored("hourly", "@hourly"),
    stored("paused", "@hourly", true),
    stored("yearly", "@yearly"),
    stored("boot", "@reboot"),
  ];
  expect(upcomingOf(all, { ...day, limit: 1 }, { now, timetable })).toMatchObject({
    total: 2,
    schedules: [{ name: "hourly" }],
  });
});

test("a preview keeps the phase of an interval only while the timing is unchanged", () => {
  const { name, value } = stored("sync", "@every 1h");
  const next = (when: string) =>
    previewOf({ name, when, timezone: "UTC", count: 1 }, value, { now: now + 60_000, timetable })
      .next;
  expect(next("@every 1h")).toEqual(["2027-01-04T11:07:00.000Z"]);
  expect(next("@every 2h")).toEqual(["2027-01-04T12:08:00.000Z"]);
});
