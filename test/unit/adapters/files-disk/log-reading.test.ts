/** Goal: no reader of a log gets a task's token or the zeros of a hole, here or on a copy. */
import { mkdirSync, writeFileSync } from "node:fs";
import { buffer, text } from "node:stream/consumers";
import { gunzipSync } from "node:zlib";

import * as fc from "fast-check";
import { expect, it } from "vitest";

import { createDiskFiles } from "../../../../src/adapters/files-disk/files-disk.ts";
import type { TaskId } from "../../../../src/core/ids.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createSilentLog } from "../../../doubles/silent-log.ts";
import { needs } from "../../../support/needs.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

const id = "0e4f61d2-0000-4000-8000-000000000000" as TaskId;
const secret = "ab12".repeat(16);
const line = `T=blanket_task_${id}_1_${secret}\n`;
const masked = (log: string) => log.replaceAll(secret, "*".repeat(secret.length));

async function disk(log?: string) {
  const deps = { clock: createManualClock(), log: createSilentLog() };
  const files = createDiskFiles(deps, { dataDirectory: await tempDirectory() });
  if (log !== undefined) {
    mkdirSync(files.directoryOf(id), { recursive: true });
    writeFileSync(`${files.directoryOf(id)}/blanket.stdout.log`, log);
  }
  const read = async (offset: number, bytes: number) =>
    Buffer.from(await files.readLog(id, "stdout", offset, bytes)).toString();
  return { files, read, open: () => files.open(id, "blanket.stdout.log") };
}

it("a token is masked in any part of a log, and in its tarball", async () => {
  // The last one is still being written.
  const log = line.repeat(3_000) + line.slice(0, -9);
  const expected = masked(line.repeat(3_001)).slice(0, -9);
  const { files, read, open } = await disk(log);
  const file = await open();
  await fc.assert(
    fc.property(fc.nat(log.length), fc.nat(300), async (offset, bytes) => {
      expect(await read(offset, bytes)).toBe(expected.slice(offset, offset + bytes));
      expect((await text(file.read(offset))) === expected.slice(offset)).toBe(true);
    }),
    { seed: 1, numRuns: 40 },
  );
  expect(gunzipSync(await buffer(await files.pack(id))).includes(expected)).toBe(true);
});

it("a hole leaves no rest of a token, and stops a download that began before it", async () => {
  needs("fallocate");
  const { files, read, open } = await disk(line.repeat(10_000));
  const file = await open();
  await files.trimLogs(id, 600_000);
  const { to } = await files.logHole(id, "stdout");
  expect(await read(to, 200)).not.toContain("ab12");
  await expect(text(file.read())).rejects.toMatchObject({ code: "FILE_UNKNOWN" });
});

it.each(["copy", "import"])("a log keeps its hole and its offsets in a %s", async (way) => {
  needs("fallocate");
  const original = await disk(Array.from({ length: 200_000 }, (_, at) => `${at}\n`).join(""));
  await original.files.trimLogs(id, 600_000);
  const tarball = () => original.files.pack(id);
  const { files, read } = await disk();
  if (way === "copy") await (await files.stageCopy(await tarball())).place(id, 1);
  else await files.unpack(id, await tarball(), { bytesMax: 1e7, usedBytes: 0 });
  const hole = await original.files.logHole(id, "stdout");
  expect(await files.logHole(id, "stdout")).toEqual(hole);
  for (const offset of [hole.from - 9, hole.to])
    expect(await read(offset, 1e6)).toBe(await original.read(offset, 1e6));
  const packed = gunzipSync(await buffer(await files.pack(id))).toString();
  expect(packed).toContain('{"count":1,"lost":1,');
});
