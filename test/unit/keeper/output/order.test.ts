/**
 * Goal: the keeper writes and records two logs in the order of the command's writes.
 * Method: real pipes and files. Both pipes have their data before the pumps get a turn.
 */
import { closeSync, openSync, readFileSync, writeSync } from "node:fs";

import { expect, it, onTestFinished } from "vitest";

import { limits } from "../../../../src/core/limits.ts";
import { createMasker } from "../../../../src/core/log/masker.ts";
import { parseLogOrder } from "../../../../src/core/log/order.ts";
import { createDisk } from "../../../../src/keeper/output/disk.ts";
import { createOrderFile } from "../../../../src/keeper/output/order-file.ts";
import { createPipeCalls } from "../../../../src/keeper/output/pipe-calls.ts";
import { createPumpPair } from "../../../../src/keeper/output/pump.ts";
import { loadKoffi } from "../../../../src/keeper/pack/load-koffi.ts";
import { eventually } from "../../../support/eventually.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

const cases = [false, true].flatMap((isSlow) =>
  [false, true].map((isMasked) => ({ isSlow, isMasked })),
);

it.each(cases)("the pumps take turns (%j)", async ({ isSlow, isMasked }) => {
  const calls = createPipeCalls(await loadKoffi());
  const directory = await tempDirectory();
  const createPump = createPumpPair(calls, { ...createDisk(), isSlow: () => isSlow });
  const turns: string[] = [];
  const [out, err] = ["out", "err"].map((name) => {
    const [readEnd, writeEnd] = calls.pipe();
    const file = openSync(`${directory}/${name}`, "w");
    const pump = createPump(readEnd, () => undefined);
    const masker = isMasked ? createMasker(["secret"]) : undefined;
    const willWrite = () => void turns.push(name);
    pump.attach({ file: () => file, isHurried: () => false, masker, willWrite });
    onTestFinished(() => {
      pump.close();
      for (const each of [readEnd, writeEnd, file]) closeSync(each);
    });
    return writeEnd;
  });
  const sizes = () => ["out", "err"].map((name) => readFileSync(`${directory}/${name}`).length);
  for (const [round, pipes] of [
    [err, out],
    [out, err],
    [err, out],
  ].entries()) {
    // The event loop has then seen that both pipes are empty.
    await new Promise((resolve) => setImmediate(setImmediate, resolve));
    for (const pipe of pipes) writeSync(pipe, "\n");
    await eventually("both are written", () => sizes().every((size) => size === round + 1));
  }
  expect(turns).toEqual(["err", "out", "out", "err", "err", "out"]);
});

it("the order file stays within its limit, and has the last switches", async () => {
  const path = `${await tempDirectory()}/order`;
  const sizes = { stdout: 0, stderr: 0 };
  const order = createOrderFile(path, () => sizes);
  for (let count = 0; count < 10_000; count += 1) {
    for (const stream of ["stderr", "stdout"] as const) {
      order.willWrite(stream);
      sizes[stream] += 10;
    }
  }
  expect(order.close()).toBe(true);
  const text = readFileSync(path, "utf8");
  expect(text.length).toBeLessThanOrEqual(limits.logOrderBytesMax);
  expect(parseLogOrder(text).slice(-2)).toEqual([
    { stdout: 99_980, stderr: 99_990 },
    { stdout: 99_990, stderr: 100_000 },
  ]);
});
