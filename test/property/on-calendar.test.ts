/**
 * Goal: the expression that replaces a calendar event of systemd has the same times.
 * Method: common and random events, with `systemd-analyze calendar` as the oracle.
 */
import { spawnSync } from "node:child_process";

import * as fc from "fast-check";
import { expect, test } from "vitest";

import { timetable } from "../../src/calendar/calendar.ts";
import { equivalentOf } from "../../src/calendar/on-calendar.ts";
import { findProgram } from "../support/find-program.ts";
import { needs } from "../support/needs.ts";

const common = {
  minutely: "* * * * *",
  hourly: "0 * * * *",
  Daily: "0 0 * * *",
  weekly: "0 0 * * mon",
  monthly: "0 0 1 * *",
  quarterly: "0 0 1 1,4,7,10 *",
  semiannually: "0 0 1 1,7 *",
  yearly: "0 0 1 1 *",
  "Sat *-*-* 06:00:00": "0 6 * * sat",
  "Mon..Fri *:0/15": "*/15 * * * mon-fri",
  "Friday..Sun 6,18:00": "0 6,18 * * fri,sat,sun",
  "*:*:0/10": "*/10 * * * * *",
  "Sat *-*-1..7 06:00": "0 6 * * sat#1",
  "Mon *-05~07/1": "0 0 * 5 monL",
  "*-*~01": "0 0 L * *",
  "2030-01-31 9:00": "@at 2030-01-31T09:00:00",
  "weekly Asia/Tokyo": "0 0 * * mon",
};

function refusalOf(when: string) {
  try {
    timetable({ when, timezone: "UTC", seed: "", anchor: 0 });
  } catch (error) {
    return error;
  }
  throw new Error(`${when} was accepted`);
}

test.each(Object.entries(common))("%s is refused with %s", (event, equivalent) => {
  expect(refusalOf(`OnCalendar=${event}`)).toMatchObject({
    code: "FIELD_INVALID",
    details: { field: "when", equivalent },
    message: expect.stringContaining(`"${equivalent}"`),
  });
});

test.each([
  "Fri *-*-13",
  "Mon *-*-1/2",
  "*-*~03",
  "2030-*-01",
  "Thu 2027-01-01",
  "*-02-30",
  "Sat..Mon",
])("%s has no equivalent", (event) => {
  expect(equivalentOf(event)).toMatchObject({ kind: "none" });
  expect(refusalOf(event).details).toEqual({ field: "when" });
});

test.each(["", "*", "30 2 * *", "1-5 * * * *", "@daily", "daily 6:00", "6:00 pm", "UTC"])(
  "%j is not systemd's syntax",
  (text) => expect(equivalentOf(text)).toBeUndefined(),
);

const oneOf = (list: string) => fc.constantFrom(...list.split(" "));
const optional = (text) => fc.oneof(fc.constant(""), text);
const joined = (separator: string, ...parts) =>
  fc.tuple(...parts).map((all) => all.filter(Boolean).join(separator));

const events = joined(
  " ",
  optional(oneOf("Mon Sun sat,sun Mon..Fri Tue-Thu Wed..Sun Mon..Sun Mon,Wed..Fri Sunday,")),
  optional(
    joined(
      "",
      oneOf("*-* *-* * *-02 *-1/3 *-2/5 *-3..10/2 *-6,12 2031-03"),
      oneOf(
        "-* -* -01 -13 -31 -1/2 -1/1 -2/10 -1..7 -08..14 -22..28 -29..31 -2..8 -1,15 ~1 ~* ~07/1 ~1..7 ~2",
      ),
    ),
  ),
  optional(
    joined(
      ":",
      oneOf("* 0 06 23 0/2 1/5 8..17 8..17/4 6,18 0/6,7"),
      oneOf("* 00 30 0/15 7/20 10..12 5,0/30"),
      optional(oneOf("00 * 30 0/20")),
    ),
  ),
  // These zones have no clock changes, at which systemd and cron differ.
  optional(oneOf("UTC Asia/Kolkata America/Lima")),
);

const start = "2027-01-08T13:55:22Z";
const iterations = 12;

/** One list of times for each event. */
function systemdTimes(all: readonly string[]): number[][] {
  const base = `--base-time=@${Date.parse(start) / 1_000}`;
  const { stdout, stderr } = spawnSync(
    findProgram("systemd-analyze"),
    ["calendar", `--iterations=${iterations}`, base, ...all],
    { encoding: "utf8", env: { ...process.env, TZ: "UTC", LC_ALL: "C" } },
  );
  expect(stderr).toBe("");
  return stdout
    .split("Normalized form:")
    .slice(1)
    .map((block) =>
      [...block.matchAll(/(?:Next elapse|#\d+): \w+ (\S+) (\S+) UTC/g)].map(([, date, time]) =>
        Date.parse(`${date}T${time}Z`),
      ),
    );
}

function ownTimes({ when, timezone = "UTC" }): number[] {
  const table = timetable({ when, timezone, seed: "", anchor: 0 });
  const times = [];
  for (let at = table.next(Date.parse(start)); at && times.length < iterations; at = table.next(at))
    times.push(at);
  return times;
}

function compareWithSystemd(sample: readonly string[]): void {
  const all = [...Object.keys(common), ...sample].filter(
    (event) => equivalentOf(event)?.kind === "expression",
  );
  expect(all.length).toBeGreaterThan(200);
  const theirs = systemdTimes(all);
  // systemd stops at the year 2199.
  const end = Date.UTC(2200, 0, 1);
  for (const [index, event] of all.entries()) {
    const ours = ownTimes(equivalentOf(event)).filter((at) => at < end);
    expect({ event, times: ours }).toEqual({ event, times: theirs[index] });
  }
}

test("an equivalent has the times that systemd computes", async () => {
  needs("systemd-analyze");
  // One process computes the whole sample.
  const samples = fc.array(events, { minLength: 400, maxLength: 400 });
  await fc.assert(fc.property(samples, compareWithSystemd), { numRuns: 1, endOnFailure: true });
});

test("any text gets a valid expression, or none", async () => {
  const pieces = oneOf("* - ~ : , .. / 0 1 07 31 60 2030 Mon sun daily UTC");
  const texts = fc.array(fc.oneof(pieces, fc.constant(" "))).map((all) => all.join(""));
  await fc.assert(
    fc.property(fc.oneof(texts, events, fc.string()), (text) => {
      const found = equivalentOf(text);
      if (found?.kind === "expression") expect(() => ownTimes(found)).not.toThrow();
    }),
  );
});
