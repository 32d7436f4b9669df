/**
 * Goal: the order of two logs is noted where it is needed, within a bound, and nowhere else.
 * Method: real files that grow between the ticks of a clock that is moved by hand.
 */
import {
  appendFileSync,
  existsSync,
  readFileSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";

import { expect, it } from "vitest";

import { createOrderNotes } from "../../../../src/adapters/files-disk/order-notes.ts";
import { limits } from "../../../../src/core/limits.ts";
import { thinned } from "../../../../src/core/log/order.ts";
import type { LogStream } from "../../../../src/core/task/results.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createSilentLog } from "../../../doubles/silent-log.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

async function watched() {
  const directory = await tempDirectory();
  const clock = createManualClock();
  const stop = createOrderNotes(clock, createSilentLog())(directory);
  /** A line for each, after a look. */
  async function write(...streams: readonly LogStream[]): Promise<void> {
    for (const stream of streams) {
      await clock.run(100);
      appendFileSync(`${directory}/blanket.${stream}.log`, "x\n");
    }
  }
  return { directory, path: `${directory}/blanket.order`, write, stop };
}

it("a note is made only where stdout goes on after stderr, up to the very end", async () => {
  const { path, write, stop } = await watched();
  await write("stdout", "stderr", "stderr");
  expect(existsSync(path)).toBe(false);
  await write("stdout", "stdout", "stderr", "stdout");
  stop();
  await write("stderr", "stdout", "stdout");
  expect(readFileSync(path, "utf8")).toBe("2-4\n6-6\n");
});

it.each([
  { outAt: 2, errAt: 1, notes: "0-2\n" },
  { outAt: 1, errAt: 2, notes: "" },
  { outAt: 1, errAt: 1, notes: "" },
])("logs that grew between two looks are ordered by their times (%#)", async (given) => {
  const { directory, path, stop } = await watched();
  writeFileSync(`${directory}/blanket.stdout.log`, "o\n");
  writeFileSync(`${directory}/blanket.stderr.log`, "e\n");
  utimesSync(`${directory}/blanket.stdout.log`, given.outAt, given.outAt);
  utimesSync(`${directory}/blanket.stderr.log`, given.errAt, given.errAt);
  stop();
  expect(existsSync(path) ? readFileSync(path, "utf8") : "").toBe(given.notes);
});

it("a switch that the keeper has noted is not noted again", async () => {
  const { path, write, stop } = await watched();
  writeFileSync(path, "0-2\n");
  await write("stderr", "stdout");
  stop();
  expect(readFileSync(path, "utf8")).toBe("0-2\n");
});

it("a burst of switches does not displace the notes of long runs of output", () => {
  const long = [1, 2, 3].map((n) => ({ stdout: n * 10_000, stderr: n * 10_000 }));
  let order = long;
  for (let n = 30_001; n < 80_000; n += 1) {
    order.push({ stdout: n, stderr: n });
    if (order.length > 4_000) order = [...thinned(order)];
  }
  expect(order.length).toBeLessThanOrEqual(4_000);
  expect(order.slice(0, 3)).toEqual(long.slice(0, 3));
});

it("older notes make room for new ones", async () => {
  const { path, write } = await watched();
  writeFileSync(path, "0-0\n".repeat(limits.logOrderBytesMax / 4));
  await write("stderr", "stdout", "stdout");
  const notes = readFileSync(path, "utf8");
  expect(notes.length).toBeLessThan(limits.logOrderBytesMax);
  expect(notes.slice(-8)).toBe("0-0\n0-2\n");
});

it("notes go when a log is emptied", async () => {
  const { directory, path, write } = await watched();
  await write("stderr", "stdout", "stdout");
  writeFileSync(`${directory}/blanket.stderr.log`, "");
  await write("stdout");
  expect(existsSync(path)).toBe(false);
});

it("a link in their place is not followed", async () => {
  const { directory, path, write } = await watched();
  symlinkSync(`${directory}/other`, path);
  await write("stderr", "stdout", "stdout");
  expect(existsSync(`${directory}/other`)).toBe(false);
});
