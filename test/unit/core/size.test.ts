/**
 * Goal: a size means what its unit says, and an ambiguous unit is rejected.
 * Method: tables.
 */

import { describe, expect, it } from "vitest";

import { adviseOnSize, parseSize } from "../../../src/core/input/size.ts";

describe("parseSize", () => {
  it.each([
    ["1024", 1_024],
    ["100MB", 100_000_000],
    ["100 mb", 100_000_000],
    ["1.1kB", 1_100],
    ["10GiB", 10_737_418_240],
    ["1.5Gi", 1_610_612_736],
    ["1_000 bytes", 1_000],
  ])("reads %j", (text, bytes) => {
    expect(parseSize(text)).toBe(bytes);
  });

  it.each(["", "1m", "10G", "100Mb", "1,5GB", "1.5", "-1MB", "99999PB"])("rejects %j", (text) => {
    expect(parseSize(text)).toBeUndefined();
  });

  it("offers both meanings of a bare letter", () => {
    expect(adviseOnSize("1m")).toMatch(/"1MB".*"1MiB"/);
  });
});
