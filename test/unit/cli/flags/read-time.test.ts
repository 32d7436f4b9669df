/**
 * Goal: time flags accept what people type, in their own zone, and reject what is ambiguous.
 * Method: tables with a fixed current time, in zones that change their clocks.
 */

import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";

import { readTimeFlag, resolveTimeFlag } from "../../../../src/cli/flags/read-time.ts";

// Monday, 13:00 in Berlin.
const now = Date.parse("2027-01-04T12:00:00Z");
const read = (text: string, direction: "future" | "past" = "future") =>
  readTimeFlag("--at", text, { now, direction });

beforeEach(() => void vi.stubEnv("TZ", "Europe/Berlin"));
afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

describe("a time flag", () => {
  it.each([
    ["2027-01-05 09:00", "future", "2027-01-05T08:00Z"],
    ["2027-07-05T09:00", "future", "2027-07-05T07:00Z"],
    ["2027-01-05", "future", "2027-01-04T23:00Z"],
    ["2027-01-05T09:00:00+0000", "future", "2027-01-05T09:00Z"],
    ["17:00", "future", "2027-01-04T16:00Z"],
    ["17:00", "past", "2027-01-03T16:00Z"],
    ["9:00", "future", "2027-01-05T08:00Z"],
    ["01:30:00", "past", "2027-01-04T00:30Z"],
    ["12:30 UTC", "future", "2027-01-04T12:30Z"],
    ["5pm", "future", "2027-01-04T16:00Z"],
    ["12:15 AM", "future", "2027-01-04T23:15Z"],
    ["tomorrow 9:00", "future", "2027-01-05T08:00Z"],
    ["Tomorrow at noon", "future", "2027-01-05T11:00Z"],
    ["9am tomorrow", "future", "2027-01-05T08:00Z"],
    ["yesterday", "past", "2027-01-02T23:00Z"],
    ["monday 9:00", "future", "2027-01-11T08:00Z"],
    ["2026-12", "past", "2026-11-30T23:00Z"],
    ["fri", "past", "2026-12-31T23:00Z"],
    ["2h", "future", "2027-01-04T14:00Z"],
    ["2h", "past", "2027-01-04T10:00Z"],
    ["2 hours ago", "future", "2027-01-04T10:00Z"],
    ["in 10 minutes", "past", "2027-01-04T12:10Z"],
    ["now", "past", "2027-01-04T12:00Z"],
    ["1800000000", "future", "2027-01-15T08:00Z"],
    ["0", "past", "1970-01-01T00:00Z"],
    ["2027-10-31 02:30:00 +01:00", "future", "2027-10-31T01:30Z"],
  ] as const)("reads %j towards the %s", (text, direction, expected) => {
    expect(read(text, direction)).toBe(Date.parse(expected));
  });

  it.each([
    ["1700", "did you mean 17:00 or 1700s?"],
    ["900", "did you mean 9:00 or 900s?"],
    ["20270105", "did you mean 2027-01-05?"],
    ["3600", "did you mean 3600s?"],
    ["01/02/2027", "day and month"],
    ["2027-02-30 09:00", "does not exist"],
    ["2027-03-28 02:30", "skip"],
    ["2027-10-31 02:30", "'2027-10-31 02:30:00 +02:00' or '2027-10-31 02:30:00 +01:00'"],
    ["1 month", "use days"],
    ["25:00:00", "use a time such as"],
    ["", "use a time such as"],
  ])("rejects %j", (text, cause) => {
    expect(() => read(text)).toThrow(cause);
  });

  it.each(["last month", "2026-13"])("suggests no future time for the past time %j", (text) => {
    expect(() => read(text, "past")).toThrow(/^(?!.*tomorrow)/);
  });

  it("starts a day at the clock change if that skips midnight", () => {
    vi.stubEnv("TZ", "America/Sao_Paulo");
    expect(read("2017-10-15")).toBe(Date.parse("2017-10-15T03:00Z"));
  });

  it("prints the result unless the text was exact", () => {
    const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
    for (const text of ["17:00", "2027-01-05T09:00Z", "1800000000"]) {
      resolveTimeFlag("--at", text, { now, direction: "future" });
    }
    expect(write.mock.calls).toEqual([["--at is 2027-01-04 17:00:00 +01:00 (in 4h)\n"]]);
  });
});
