/**
 * Goal: a log file is given out from any offset on, as long as it says, with a line for its hole;
 * and so is any part of that.
 * Method: a file in memory, read from offsets around the hole, and from each place behind them.
 */
import { expect, it } from "vitest";

import { logRest, offsetInRest } from "../../../../src/core/log/rest.ts";
import type { ResultFile } from "../../../../src/ports/files.ts";

const log = "0123456789abcdef";
const file: ResultFile = {
  kind: "file",
  sizeBytes: log.length,
  modifiedAt: 0,
  async *read(start = 0) {
    for (let at = start; at < log.length; at += 3) yield Buffer.from(log.slice(at, at + 3));
  },
};
const line = "\n[cut: 6 bytes, because the log exceeded its size limit]\n";

async function textFrom(rest: ResultFile, start?: number): Promise<string> {
  const parts: Uint8Array[] = [];
  for await (const part of rest.read(start)) parts.push(part);
  return Buffer.concat(parts).toString();
}

it.each([
  [0, `0123${line}abcdef`],
  [3, `3${line}abcdef`],
  [4, `${line}abcdef`],
  [9, `${line}abcdef`],
  [10, "abcdef"],
  [15, "f"],
  [99, ""],
])("from offset %i", async (offset, expected) => {
  const rest = logRest(file, offset, { from: 4, to: 10 });
  expect(rest.sizeBytes).toBe(expected.length);
  expect(await textFrom(rest)).toBe(expected);
  // As a download that goes on where it broke off.
  for (let start = 0; start <= expected.length; start += 1) {
    expect(await textFrom(rest, start)).toBe(expected.slice(start));
  }
});

it("offsets in and behind a hole move to behind its line", () => {
  const behind = 10 + "\n[cut: 990 bytes, because the log exceeded its size limit]\n".length;
  const moved = [10, 11, 1_005].map((offset) => offsetInRest(offset, { from: 10, to: 1_000 }));
  expect(moved).toEqual([10, behind, behind + 5]);
});
