/** Blobs on a real disk: broken transfers continue, and damage and lack of space are noticed. */
import { hash } from "node:crypto";
import { mkdirSync, readdirSync, statSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { PassThrough, Readable } from "node:stream";
import { buffer } from "node:stream/consumers";

import { expect, it } from "vitest";

import { createDiskFiles } from "../../../../src/adapters/files-disk/files-disk.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createSilentLog } from "../../../doubles/silent-log.ts";
import { eventually } from "../../../support/eventually.ts";
import { blobPath, changeInPlace, randomContent, sha256Of } from "../../../support/large-files.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

const { bytes, sha256, sizeBytes } = randomContent(3_000);

async function* breaking(end: number) {
  yield bytes.subarray(0, end);
  throw new Error("the connection broke");
}

async function open() {
  const dataDirectory = await tempDirectory();
  const clock = createManualClock(Date.now());
  const start = () => createDiskFiles({ log: createSilentLog(), clock }, { dataDirectory });
  const files = start();
  const store = (chunks: AsyncIterable<Uint8Array>, offset = 0, to = files) =>
    to.storeBlob(chunks, Infinity, { sha256, sizeBytes, offset });
  return {
    dataDirectory,
    files,
    clock,
    start,
    store,
    path: blobPath({ dataDirectory }, sha256),
    incoming: join(dataDirectory, "blobs/incoming"),
    breakAt: (end: number) => expect(store(breaking(end))).rejects.toThrow("broke"),
    storeFrom: (offset: number, to = files) =>
      store(Readable.from([bytes.subarray(offset)]), offset, to),
    /** Starts a transfer that has sent 1,000 bytes. */
    async begin() {
      const sender = new PassThrough();
      const stored = store(sender);
      sender.write(bytes.subarray(0, 1_000));
      await eventually("the beginning is written", () => files.heldBytes(sha256) === 1_000);
      return { sender, stored };
    },
  };
}

it.each([1_000, 400, 0])("keeps 1,000 bytes across a restart, and continues at %i", async (at) => {
  const { start, breakAt, storeFrom, path, incoming } = await open();
  await breakAt(1_000);
  const files = start();
  expect([files.heldBytes(sha256), await files.hasBlob(sha256)]).toEqual([1_000, false]);
  expect(await storeFrom(at, files)).toEqual({ sha256, sizeBytes });
  expect([sha256Of(path), readdirSync(incoming)]).toEqual([sha256, []]);
});

it("refuses an offset beyond what it has, and keeps the beginning", async () => {
  const { breakAt, storeFrom } = await open();
  await breakAt(1_000);
  await expect(storeFrom(1_001)).rejects.toMatchObject({
    code: "UPLOAD_INVALID",
    details: { receivedBytes: 1_000 },
  });
  expect(await storeFrom(1_000)).toEqual({ sha256, sizeBytes });
});

it("drops a blob whose beginning was damaged, so that the next transfer succeeds", async () => {
  const { files, breakAt, storeFrom, incoming } = await open();
  await breakAt(1_000);
  await changeInPlace(join(incoming, sha256));
  const damaged = await storeFrom(1_000);
  expect(damaged.sha256).not.toBe(sha256);
  expect([files.heldBytes(sha256), files.heldBytes(damaged.sha256)]).toEqual([0, 0]);
  expect(await storeFrom(0)).toEqual({ sha256, sizeBytes });
});

it("deletes a beginning that nobody continues within an hour", async () => {
  const { files, clock, breakAt } = await open();
  await breakAt(1_000);
  await files.pruneBlobs(() => false);
  expect(files.heldBytes(sha256)).toBe(1_000);
  clock.advance(2 * 3_600_000);
  await files.pruneBlobs(() => false);
  expect(files.heldBytes(sha256)).toBe(0);
});

it("continues while the dead connection is still open", async () => {
  const { files, begin, storeFrom } = await open();
  const { sender, stored } = await begin();
  expect(await storeFrom(1_000)).toEqual({ sha256, sizeBytes });
  sender.destroy(new Error("timed out"));
  await expect(stored).rejects.toThrow("timed out");
  expect(await buffer(files.readBlob(sha256))).toEqual(bytes);
});

it("lets others read a blob while it arrives", async () => {
  const { files, begin } = await open();
  const { sender, stored } = await begin();
  expect(files.isArriving(sha256)).toBe(true);
  const whole = buffer(files.readBlob(sha256));
  const slice = buffer(files.readBlob(sha256, [900, 2_000]));
  expect(await buffer(files.readBlob(sha256, [0, 1_000]))).toEqual(bytes.subarray(0, 1_000));
  sender.end(bytes.subarray(1_000));
  await stored;
  expect([await whole, await slice]).toEqual([bytes, bytes.subarray(900, 2_000)]);
  expect(files.isArriving(sha256)).toBe(false);
});

it("fails a reader if the transfer that it follows breaks", async () => {
  const { files, begin } = await open();
  const { sender, stored } = await begin();
  const results = Promise.allSettled([buffer(files.readBlob(sha256)), stored]);
  sender.destroy(new Error("the connection broke"));
  expect((await results)[0]).toMatchObject({ reason: { code: "UPLOAD_INVALID" } });
});

it("keeps holes, also in a blob that is continued in one and read while it arrives", async () => {
  const { files, start, dataDirectory } = await open();
  const mib = 1024 * 1024;
  const image = Buffer.concat([bytes, Buffer.alloc(2 * mib), bytes, Buffer.alloc(2 * mib)]);
  const blob = { sha256: hash("sha256", image), sizeBytes: image.length };
  async function* beginning() {
    yield image.subarray(0, mib);
    throw new Error("the connection broke");
  }
  await expect(files.storeBlob(beginning(), Infinity, { ...blob, offset: 0 })).rejects.toThrow(
    "broke",
  );
  const restarted = start();
  expect(restarted.heldBytes(blob.sha256)).toBe(mib);
  const sender = new PassThrough();
  const stored = restarted.storeBlob(sender, Infinity, { ...blob, offset: mib });
  sender.write(image.subarray(mib, 3 * mib));
  await eventually("it arrives", () => restarted.isArriving(blob.sha256));
  const followed = await buffer(restarted.readBlob(blob.sha256, [0, 3 * mib]));
  expect(followed.equals(image.subarray(0, 3 * mib))).toBe(true);
  sender.end(image.subarray(3 * mib));
  expect(await stored).toEqual(blob);
  const path = blobPath({ dataDirectory }, blob.sha256);
  expect(sha256Of(path)).toBe(blob.sha256);
  expect(statSync(path).blocks * 512).toBeLessThan(mib);
});

it("deletes a stored blob that was damaged, also if a task has asked to keep it", async () => {
  const { files, storeFrom, path } = await open();
  await storeFrom(0);
  expect(await files.checkBlob(sha256)).toBe(true);
  await changeInPlace(path);
  await files.keepBlob(sha256);
  expect([await files.checkBlob(sha256), await files.hasBlob(sha256)]).toEqual([false, false]);
});

it("refuses a blob that cannot fit before it reads any of it", async () => {
  const { files } = await open();
  const tooMany = 2 * files.spareBytes() + 2 ** 30;
  const refused = files.storeBlob(breaking(1), Infinity, { sha256, sizeBytes: tooMany, offset: 0 });
  await expect(refused).rejects.toMatchObject({
    code: "UPLOAD_TOO_LARGE",
    message: expect.stringMatching(/need [\d.]+ \w+ .* only [\d.]+ \w+/),
    details: { sizeBytes: tooMany, freeBytes: expect.any(Number) },
  });
  expect(files.heldBytes(sha256)).toBe(0);
});

it("drops a settled, unused blob before it refuses another, unless it was kept since", async () => {
  const { files, storeFrom, path } = await open();
  async function isLeftAfterRefusal(): Promise<boolean> {
    const tooLarge = { sha256: "f".repeat(64), sizeBytes: 2 ** 52, offset: 0 };
    const refused = files.storeBlob(breaking(1), Infinity, tooLarge);
    await expect(refused).rejects.toMatchObject({ code: "UPLOAD_TOO_LARGE" });
    return files.hasBlob(sha256);
  }
  await storeFrom(0);
  const unused = await files.pruneBlobs(() => false);
  expect(unused).toEqual({ bytes: statSync(path).blocks * 512, keptForMs: 3_600_000 });
  expect(await isLeftAfterRefusal()).toBe(true);
  files.settleBlob(sha256);
  await files.pruneBlobs(() => true);
  expect(await isLeftAfterRefusal()).toBe(true);
  await files.pruneBlobs(() => false);
  await files.keepBlob(sha256);
  expect(await isLeftAfterRefusal()).toBe(true);
  files.settleBlob(sha256);
  await files.pruneBlobs(() => false);
  expect(await isLeftAfterRefusal()).toBe(false);
});

it("does not take a blob that cannot be read for an absent one", async () => {
  const { files, path } = await open();
  expect(await files.hasBlob(sha256)).toBe(false);
  mkdirSync(dirname(path), { recursive: true });
  symlinkSync(path, path);
  await expect(files.hasBlob(sha256)).rejects.toMatchObject({
    code: "STORE_UNAVAILABLE",
    details: { errno: "ELOOP" },
  });
});
