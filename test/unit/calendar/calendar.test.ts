import { readFileSync } from "node:fs";

import { describe, expect, test } from "vitest";

import { canonicalZone, timetable } from "../../../src/calendar/calendar.ts";

const vectors = (name) =>
  JSON.parse(readFileSync(new URL(`../../support/cron/${name}.json`, import.meta.url), "utf8"));

const tableOf = (when, timezone = "UTC", seed = "backup") =>
  timetable({ when, timezone, seed, anchor: Date.parse("2027-01-01T00:00:07Z") });

function ticks(table, after = "2027-01-01T00:00:00Z", count = 3) {
  const found = [];
  for (let at = table.next(Date.parse(after)); at !== undefined; at = table.next(at)) {
    found.push(new Date(at).toISOString().replace(".000Z", "Z"));
    if (found.length === count) break;
  }
  return found;
}

function refusal(action) {
  try {
    action();
  } catch (error) {
    return error;
  }
  return undefined;
}

describe.each(["cron-vectors", "iso-vectors"])("%s", (name) => {
  const { cases, invalid } = vectors(name);

  test("give the expected ticks", () => {
    const found = cases.map(({ id, expression, zone, after }) => [
      id,
      ticks(tableOf(expression, zone ?? "UTC"), after),
    ]);
    expect(found).toEqual(cases.map(({ id, next }) => [id, next]));
  });

  test("that are invalid are refused", () => {
    for (const { expression } of invalid) {
      expect([expression, refusal(() => tableOf(expression))]).toMatchObject([
        expression,
        { code: "FIELD_INVALID", details: { field: "when" } },
      ]);
    }
  });
});

test.each([
  ["0 0 * * fri-mon", "day-of-week", "write fri-sat,sun-mon"],
  ["0 0 * * sat-sun", "day-of-week", "write sat,sun"],
  ["0 22-2 * * *", "hour", "write 22-23,0-2"],
  ["0 22-4/2 * * *", "hour", "write 22,0,2,4"],
  ["0 0 1 nov-feb *", "month", "write nov-dec,jan-feb"],
  ["0 0 30 2 *", "day-of-month", "or L"],
  ["0 0 31W 4,6 *", "day-of-month", "1 to 30"],
  ["0 0 */31 * 1#5", "day-of-month", "set one to *"],
  ["0 0 ? * 1", "day-of-month", "* for every value, or H"],
  ["0 0 1 * ?", "day-of-week", "* for every value, or H"],
  ["0 0 0 1 ? *", "month", "* for every value, or H"],
  ["0 0 H(29-31) * *", "day-of-month", "H(1-28)"],
  ["*/0 * * * *", "minute", "*/5"],
  ["60 * * * * *", "second", "0 to 59"],
  ["2027-01-01T00:00:00Z", undefined, "@at TIME"],
  ["@dayly", undefined, "@daily"],
  ["@daily 02:30", undefined, "30 2 * * *"],
  ["@every 999ms", undefined, "@every 1s"],
  ["@every", undefined, "90s"],
  ["@at 2027-02-30T10:00", undefined, "does not exist"],
  ["CRON_TZ=UTC 0 0 * * *", undefined, "--tz"],
])("%s is refused with its field and an alternative", (when, cronField, advice) => {
  const { code, details, message } = refusal(() => tableOf(when));
  expect([code, details]).toEqual(["FIELD_INVALID", { field: "when", cronField }]);
  expect(message).toContain(advice);
  expect(message).toContain(cronField ?? "");
});

test.each([
  ["Berlin", "Europe/Berlin"],
  ["Europe/Berln", "Europe/Berlin"],
  ["new york", "America/New_York"],
  ["Kolkata", "Asia/Kolkata"],
  ["BST", "Europe/London"],
  ["UTC+2", "Etc/GMT-2"],
  ["", "Europe/Berlin"],
])("the zone %j is refused, and %s suggested", (name, meant) => {
  for (const error of [
    refusal(() => canonicalZone(name)),
    refusal(() => tableOf("@daily", name)),
  ]) {
    expect(error).toMatchObject({ code: "FIELD_INVALID", details: { field: "timezone" } });
    expect(error.message).toContain(meant);
  }
});

test("a zone's case is corrected, and a current name is not replaced by an outdated one", () => {
  const given = ["europe/berlin", "etc/utc", "EUROPE/KYIV", "us/eastern", "Asia/Kolkata", "cet"];
  expect(given.map(canonicalZone).join(" ")).toBe(
    "Europe/Berlin UTC Europe/Kyiv US/Eastern Asia/Kolkata CET",
  );
});

test.each([
  ["@every 90s", "UTC", ["2027-01-01T00:00:07Z", "2027-01-01T00:01:37Z"]],
  ["@EVERY 1 hour 30 min", "Asia/Tokyo", ["2027-01-01T00:00:07Z", "2027-01-01T01:30:07Z"]],
  ["@at 2027-07-01 09:00", "Europe/Berlin", ["2027-07-01T07:00:00Z"]],
  ["@at 2027-07-01", "Europe/Berlin", ["2027-06-30T22:00:00Z"]],
  ["@at 2027-03-28T02:30", "Europe/Berlin", ["2027-03-28T01:00:00Z"]],
  ["@at 2027-07-01T09:00:00-05:00", "Europe/Berlin", ["2027-07-01T14:00:00Z"]],
  ["@at 2020-01-01T00:00:00Z", "UTC", []],
  ["@reboot", "UTC", []],
  ["R/2027-03-28T02:30/P1D", "Europe/Berlin", ["2027-03-28T01:00:00Z", "2027-03-29T00:30:00Z"]],
  ["0 0 12 ? * Monday", "UTC", ["2027-01-04T12:00:00Z", "2027-01-11T12:00:00Z"]],
  ["0 0 * * friL,fri#1", "UTC", ["2027-01-29T00:00:00Z", "2027-02-05T00:00:00Z"]],
  ["0 0 2,2W * *", "UTC", ["2027-01-02T00:00:00Z", "2027-02-02T00:00:00Z"]],
  ["0 0 3,3W * *", "UTC", ["2027-01-03T00:00:00Z", "2027-01-04T00:00:00Z"]],
  ["*/30 2 28 3 *", "Europe/Berlin", ["2028-03-28T00:00:00Z", "2028-03-28T00:30:00Z"]],
])("%s in %s", (when, zone, expected) => {
  expect(ticks(tableOf(when, zone), undefined, 2)).toEqual(expected);
});

describe("H", () => {
  // If these change, nodes of different versions disagree on ticks.
  test("picks values that never change", () => {
    const first = (when, seed) => ticks(tableOf(when, "UTC", seed), undefined, 1)[0];
    expect([
      first("H H H H H *", "backup"),
      first("H H H H H *", "größe"),
      first("H H * * H(1-5)", "backup"),
      first("H/15 * * * *", "backup"),
    ]).toEqual([
      "2027-01-10T10:47:13Z",
      "2027-04-03T13:54:43Z",
      "2027-01-07T10:47:00Z",
      "2027-01-01T00:02:00Z",
    ]);
  });

  test("is what ? means in a time field, and in a day field if the hour is hashed", () => {
    expect(ticks(tableOf("? ? ? * * ?"))).toEqual(ticks(tableOf("H H H * * H")));
    expect(ticks(tableOf("0 H ? * *"))).toEqual(ticks(tableOf("0 H H * *")));
    expect(ticks(tableOf("0 ? 3 ? * *"))).toEqual(ticks(tableOf("0 H 3 * * *")));
  });

  test("spreads names evenly over the weekdays, and over the days 1 to 28", () => {
    const dates = (when) =>
      Array.from({ length: 350 }, (_, n) => new Date(tableOf(when, "UTC", `job-${n}`).next(0)));
    const weekdays = Object.values(Object.groupBy(dates("0 0 * * H(0-7)"), (at) => at.getUTCDay()));
    expect(weekdays.map(({ length }) => length > 30 && length < 70)).toEqual(Array(7).fill(true));
    const days = dates("0 1 H * *").map((at) => at.getUTCDate());
    expect([new Set(days).size, Math.max(...days)]).toEqual([28, 28]);
  });
});

test("a nominal time tells the two passes of a repeated hour apart", () => {
  const table = tableOf("*/30 * * * *", "Europe/Berlin");
  const wall = Date.parse("2025-10-26T02:30:00Z");
  expect(table.nominal(Date.parse("2025-10-26T00:30:00Z"))).toEqual({ wall });
  expect(table.nominal(Date.parse("2025-10-26T01:30:00Z"))).toEqual({ wall, isRepeat: true });
  expect(tableOf("@every 1h", "Europe/Berlin").nominal(wall)).toEqual({ wall });
});

test.each([
  ["30 2 * * *", "at 02:30 every day"],
  ["0 0 13 * FRI", "at 00:00, on day 13 or Friday"],
  ["*/15 * * * *", "every 15 minutes"],
  ["@every 90s", "every 1 minute 30 seconds"],
  ["@every 1h", "every hour"],
  ["@at 2027-07-01T09:00Z", "once, at 2027-07-01 09:00"],
  ["R5/2027-01-31T00:00:00Z/P1M", "every month from 2027-01-31 00:00, 5 times"],
  ["@reboot", "once per boot"],
])("%s is described as %s", (when, words) => {
  expect(tableOf(when).describe()).toBe(words);
});
