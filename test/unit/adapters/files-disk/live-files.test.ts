/**
 * Goal: logs outside a running attempt's directory behave as if they were inside it.
 * Method: real files, which the test writes and moves as a keeper does.
 */
import { appendFileSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { buffer, text } from "node:stream/consumers";
import { gunzipSync } from "node:zlib";

import { expect, it } from "vitest";

import { createDiskFiles } from "../../../../src/adapters/files-disk/files-disk.ts";
import type { TaskId } from "../../../../src/core/ids.ts";
import { livePath, logName } from "../../../../src/core/log/live.ts";
import type { LogStream } from "../../../../src/core/task/results.ts";
import { completeLogs } from "../../../../src/keeper/output/log-files.ts";
import type { ResultFile } from "../../../../src/ports/files.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createSilentLog } from "../../../doubles/silent-log.ts";
import { needs } from "../../../support/needs.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

const id = "0e4f61d2-a1b2-83d4-85f6-0718a1b2c3d4" as TaskId;
const plan = { id, attempt: 1, files: [], include: [], includeFrom: "/" };

async function running(stdout = "out\n") {
  const clock = createManualClock();
  const dataDirectory = await tempDirectory();
  const files = createDiskFiles({ log: createSilentLog(), clock }, { dataDirectory });
  await files.prepare(plan);
  const directory = files.directoryOf(id);
  const write = (stream: LogStream, data: string) =>
    appendFileSync(livePath(directory, logName(stream)), data);
  write("stdout", stdout);
  write("stderr", "");
  const packed = async () => gunzipSync(await buffer((await files.pack(id))!)).toString();
  return { files, packed, clock, directory, write, results: () => readdirSync(dirname(directory)) };
}

it("they are listed, packed, counted and removed, even without the directory", async () => {
  const { files, packed, directory, results } = await running("the output\n");
  rmSync(directory, { recursive: true });
  expect(await files.open(id, "")).toMatchObject({
    entries: [{ name: "blanket.stderr.log" }, { name: "blanket.stdout.log", sizeBytes: 11 }],
  });
  expect(await packed()).toContain("the output\n");
  expect(await files.usedBytes(id)).toBeGreaterThan(0);
  expect(await files.ids()).toEqual([id]);
  await files.remove(id);
  expect(results()).toEqual([]);
});

it("a download that began during the run survives the move", async () => {
  const { files, directory } = await running();
  const file = (await files.open(id, "./blanket.stdout.log")) as ResultFile;
  completeLogs(directory, [true, true]);
  expect(await text(file.read())).toBe("out\n");
});

it("logs that no keeper moved stay with their attempt", async () => {
  const { files, results } = await running();
  await files.prepare({ ...plan, attempt: 2, unstarted: [1] });
  expect([await files.logSize(id, "stdout", 1), await files.logSize(id, "stdout")]).toEqual([4, 0]);
  await files.remove(id);
  expect(results()).toEqual([]);
});

it("the order and the hole are noted outside the directory, and follow the logs", async () => {
  needs("fallocate");
  const { files, packed, clock, directory, write, results } = await running(
    "x".repeat(1024 * 1024),
  );
  const stop = files.noteLogOrder(id);
  for (const stream of ["stderr", "stdout"] as const) {
    write(stream, "x\n");
    await clock.run(100);
  }
  await files.trimLogs(id, 512 * 1024);
  const hole = await files.logHole(id, "stdout");
  expect(hole).toBeDefined();
  expect(readdirSync(directory)).toEqual([]);
  expect(await files.open(id, "blanket.order")).toMatchObject({ kind: "file" });
  expect(await packed()).toContain("[cut: ");
  completeLogs(directory, [true, true]);
  stop();
  expect(results()).toEqual([id]);
  expect(await files.logHole(id, "stdout")).toEqual(hole);
  expect(readFileSync(`${directory}/blanket.order`, "utf8")).toBe("1048576-2\n");
});
