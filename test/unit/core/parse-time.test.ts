/**
 * Goal: times are read as users write them, to the millisecond, and nothing that is no time passes.
 * Method: a table by hand, and random instants held against the platform's own Date, which core
 * itself may not use.
 */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import { adviseOnTime, parseTime } from "../../../src/core/parse-time.ts";
import { rfc3339 } from "../../../src/core/rfc3339.ts";

describe("parseTime", () => {
  it.each([
    [3_600, "3600 seconds from now"],
    [20_270_105, 'write "2027-01-05"'],
    [1_764_000_000_000, "too large"],
    ["01/02/2027 09:00", "day and month"],
    ["2027-02-30", "does not exist"],
    ["2027-01-05T09:00:00", "no time zone"],
    ["2027-01-05 09:00 CST", "abbreviations"],
  ])("explains why it rejects %j", (given, cause) => {
    expect(adviseOnTime(given)).toContain(cause);
  });

  it.each<[string | number, number]>([
    [0, 0],
    ["2027-01-05", Date.UTC(2027, 0, 5)],
    ["2027-01-05T09:00:00+0000", Date.UTC(2027, 0, 5, 9)],
    ["2027-01-05 09:00:00 -0130", Date.UTC(2027, 0, 5, 10, 30)],
    ["2027-01-05 09:00:00+01", Date.UTC(2027, 0, 5, 8)],
    ["2027-01-05T09:00:00,25Z", Date.UTC(2027, 0, 5, 9, 0, 0, 250)],
    ["2027/1/5 9:00 PM UTC", Date.UTC(2027, 0, 5, 21)],
    ["20270105T090000Z", Date.UTC(2027, 0, 5, 9)],
    ["Tue, 05 Jan 2027 09:00:00 GMT", Date.UTC(2027, 0, 5, 9)],
    ["Tue Jan  5 09:00:00 UTC 2027", Date.UTC(2027, 0, 5, 9)],
    ["January 5, 2027", Date.UTC(2027, 0, 5)],
    [1_764_000_000, 1_764_000_000_000],
    [1_764_000_000.5, 1_764_000_000_500],
    ["1764000000", 1_764_000_000_000],
    [" 1764000000.25 ", 1_764_000_000_250],
    ["2026-11-24T10:00:00Z", Date.UTC(2026, 10, 24, 10)],
    ["2026-11-24t10:00:00z", Date.UTC(2026, 10, 24, 10)],
    ["2026-11-24 10:00Z", Date.UTC(2026, 10, 24, 10)],
    ["2026-11-24T10:00:00.123456789Z", Date.UTC(2026, 10, 24, 10, 0, 0, 123)],
    ["2026-11-24T10:00:00.5+05:30", Date.UTC(2026, 10, 24, 4, 30, 0, 500)],
    ["2026-11-24T00:00:00-23:59", Date.UTC(2026, 10, 24, 23, 59)],
    ["2024-02-29T00:00:00Z", Date.UTC(2024, 1, 29)],
    ["2000-02-29T00:00:00Z", Date.UTC(2000, 1, 29)],
    ["1969-12-31T23:59:59Z", -1_000],
    ["2016-12-31T23:59:60Z", Date.UTC(2017, 0, 1)],
  ])("reads %j", (given, ms) => {
    expect(parseTime(given)).toBe(ms);
  });

  it.each<[string | number]>([
    [""],
    ["now"],
    ["10m"],
    [600],
    ["1700"],
    [20_270_105],
    ["01/02/2027"],
    ["2027-01-05 09:00 CST"],
    ["2027-01-05 13:00pm UTC"],
    ["Mon, 05 Jan 2027 09:00:00 GMT"],
    ["2026-11-24T10:00:00"],
    ["2026-13-01T00:00:00Z"],
    ["2026-00-01T00:00:00Z"],
    ["2026-11-31T00:00:00Z"],
    ["2026-11-00T00:00:00Z"],
    ["2023-02-29T00:00:00Z"],
    ["1900-02-29T00:00:00Z"],
    ["2026-11-24T24:00:00Z"],
    ["2026-11-24T10:60:00Z"],
    ["2026-11-24T10:00:61Z"],
    ["2026-11-24T10:00:00+24:00"],
    ["2026-11-24T10:00:00+02:60"],
    ["-1"],
    ["1e9"],
    [-1],
    [Number.NaN],
    [Number.POSITIVE_INFINITY],
    [1_764_000_000_000],
    ["1764000000000"],
  ])("refuses %j", (given) => {
    expect(parseTime(given)).toBeUndefined();
  });

  it("reads what rfc3339 and Date write, in any zone", async () => {
    const instants = fc.integer({ min: 0, max: Date.UTC(9_999, 11, 31) });
    const zones = fc.integer({ min: -23 * 60 - 59, max: 23 * 60 + 59 });
    await expect(
      fc.assert(
        fc.property(instants, zones, (ms, minutes) => {
          const size = Math.abs(minutes);
          const zone = [Math.floor(size / 60), size % 60]
            .map((part) => String(part).padStart(2, "0"))
            .join(":");
          const local = new Date(ms + minutes * 60_000).toISOString();
          if (local.startsWith("+")) return;
          const text = local.replace("Z", `${minutes < 0 ? "-" : "+"}${zone}`);
          if (parseTime(text) !== ms) throw new Error(text);
          if (parseTime(rfc3339(ms)) !== ms) throw new Error(rfc3339(ms));
        }),
      ),
    ).resolves.toBeUndefined();
  });
});
