/**
 * Goal: ticks strictly increase, nominal times convert back, and no text crashes the parser.
 * Method: random expressions around real clock changes; a plain day-by-day search as the oracle.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { timetable } from "../../src/calendar/calendar.ts";

const changes = [
  ["UTC", "2027-01-01T00:00:00Z"],
  ["Europe/Berlin", "2026-03-29T01:00:00Z"],
  ["Europe/Berlin", "2025-10-26T01:00:00Z"],
  ["Australia/Lord_Howe", "2026-04-04T15:00:00Z"],
  ["America/Santiago", "2025-09-07T04:00:00Z"],
  ["Pacific/Apia", "2011-12-30T10:00:00Z"],
];

const nearChange = fc
  .tuple(fc.constantFrom(...changes), fc.integer({ min: -7_200_000, max: 7_200_000 }), fc.nat(2))
  .map(([[timezone, at], ms, days]) => [timezone, Date.parse(at) + ms - days * 86_400_000]);

const oneOf = (...lists) =>
  fc.tuple(...lists.map((list) => fc.constantFrom(...list.split(" ")))).map((all) => all.join(" "));

const whens = fc.oneof(
  oneOf("* */20 0 15,45 H H/7", "* */2 0 2 1-3 H", "* * */2 H L 1W", "* * 3,10", "* * H 0 5L 1#2"),
  oneOf("@every", "1s 1.5s 90s 1d"),
  fc.constantFrom("R/2001-01-31T02:30/P1M", "R/2001-01-31T02:30Z/P1D", "R/2001-01-31/P1DT7M"),
);

test("ticks increase, do not depend on where the search starts, and survive as nominal times", async () => {
  await fc.assert(
    fc.property(whens, nearChange, fc.string(), (when, [timezone, start], seed) => {
      const table = timetable({ when, timezone, seed, anchor: 1_234 });
      expect(table.instant(table.nominal(start))).toBe(start);
      for (let at = start, count = 0; count < 5; count += 1) {
        const tick = table.next(at);
        expect(tick).toBeGreaterThan(at);
        expect([table.next(tick - 1), table.next((at + tick) / 2)]).toEqual([tick, tick]);
        expect(table.instant(table.nominal(tick))).toBe(tick);
        at = tick;
      }
    }),
  );
});

const dayMs = 86_400_000;
const lengthOf = (date) =>
  new Date(Date.UTC(date.getUTCFullYear(), date.getUTCMonth() + 1, 0)).getUTCDate();

function isNearestWeekday(date, day) {
  const length = lengthOf(date);
  const weekdayOf = (other) => (date.getUTCDay() + other - date.getUTCDate() + 35) % 7;
  const nearest = [0, -1, 1, -2, 2]
    .map((shift) => day + shift)
    .find((other) => other >= 1 && other <= length && weekdayOf(other) % 6 !== 0);
  return day <= length && nearest === date.getUTCDate();
}

const days = fc.oneof(
  fc.constant(["L", (date) => date.getUTCDate() === lengthOf(date)]),
  fc.constant(["LW", (date) => isNearestWeekday(date, lengthOf(date))]),
  ...[1, 2, 15, 29, 30, 31].flatMap((day) => [
    fc.constant([`${day}`, (date) => date.getUTCDate() === day]),
    fc.constant([`${day}W`, (date) => isNearestWeekday(date, day)]),
  ]),
);

const weekdays = fc.tuple(fc.constantFrom(0, 5, 7), fc.nat(6)).map(([day, nth]) => {
  const isWeek = (date) =>
    nth === 6 ? date.getUTCDate() + 7 > lengthOf(date) : Math.ceil(date.getUTCDate() / 7) === nth;
  const suffix = { 0: "", 6: "L" }[nth] ?? `#${nth}`;
  return [`${day}${suffix}`, (date) => date.getUTCDay() === day % 7 && (nth === 0 || isWeek(date))];
});

test("lists of days match the days that each of their items matches", async () => {
  const lists = [days, weekdays].map((items) => fc.array(items, { maxLength: 3 }));
  await fc.assert(
    fc.property(...lists, fc.integer({ min: 20_000, max: 30_000 }), (ofMonth, ofWeek, first) => {
      const [dom, dow] = [ofMonth, ofWeek].map(
        (list) => list.map(([text]) => text).join(",") || "*",
      );
      const items = [...ofMonth, ...ofWeek];
      const table = timetable({
        when: `0 0 ${dom} * ${dow}`,
        timezone: "UTC",
        seed: "",
        anchor: 0,
      });
      let previous = first * dayMs;
      for (let at = previous + dayMs; at < (first + 200) * dayMs; at += dayMs) {
        if (items.length > 0 && !items.some(([, matches]) => matches(new Date(at)))) continue;
        expect(new Date(table.next(previous))).toEqual(new Date(at));
        previous = at;
      }
    }),
  );
});

test("any text gives a timetable or FIELD_INVALID", async () => {
  const pieces = "* * * * 0 1 7 31 99999999999999999999 - / , # L W H ? ( ) fri feb".split(" ");
  const field = fc.string({ unit: fc.constantFrom(...pieces), minLength: 1, maxLength: 2 });
  const garbage = fc.oneof(
    fc.array(field, { minLength: 5, maxLength: 6 }).map((all) => all.join(" ")),
    fc
      .tuple(fc.constantFrom("", "@", "@at ", "@every ", "R/", "R/2027-01-01/P"), fc.string())
      .map((parts) => parts.join("")),
  );
  const zones = fc.oneof({ arbitrary: fc.constant("UTC"), weight: 9 }, fc.string());
  await fc.assert(
    fc.property(garbage, zones, fc.double(), (when, timezone, after) => {
      let outcome = "FIELD_INVALID";
      try {
        const table = timetable({ when, timezone, seed: "", anchor: 0 });
        if (table.next(after) <= after || table.describe() === "") outcome = "wrong";
      } catch (error) {
        outcome = error.code;
      }
      expect(outcome).toBe("FIELD_INVALID");
    }),
  );
});
