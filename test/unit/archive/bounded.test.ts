/** A small tarball cannot make an import write, or inflate, more than the quota. */
import { gzipSync } from "node:zlib";

import { expect, it } from "vitest";

import { readBoundedTarball } from "../../../src/archive/bounded.ts";
import { padding, tarHeader } from "../../../src/archive/tar-header.ts";
import { unpackEntries } from "../../../src/archive/unpack.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

const bytesMax = 200_000;
const header = (path, sizeBytes) =>
  tarHeader({ kind: "file", path, sizeBytes, isExecutable: false });
const file = (path, size) =>
  Buffer.concat([header(path, size), Buffer.alloc(size, 1), padding(size)]);
const tarball = (...parts) => gzipSync(Buffer.concat([...parts, Buffer.alloc(1024)]));
const times = (count, make) => Array.from({ length: count }, (_, index) => make(index));

async function* chunks(bytes) {
  yield bytes;
}

async function read(bytes, quota = { bytesMax, usedBytes: 0 }) {
  return (await Array.fromAsync(readBoundedTarball(chunks(bytes), quota))).length;
}

it.each([
  ["one declared size", tarball(header("a", 2 ** 28))],
  ["many small files", tarball(...times(30, (index) => file(`f${index}`, 10_000)))],
  ["many empty files", tarball(...times(600, (index) => file(`f${index}`, 0)))],
  ["deep directories", tarball(file(`${"d/".repeat(100)}f`, 0))],
  ["zeros after the end", tarball(Buffer.alloc(400_000))],
  ["empty gzip members", Buffer.concat([tarball(), ...Array(20_000).fill(gzipSync(""))])],
])("refuses %s", async (_what, bytes) => {
  await expect(read(bytes)).rejects.toMatchObject({
    code: "UPLOAD_TOO_LARGE",
    details: { bytesMax },
  });
});

it("accepts a file at the limit, and shares the quota between tarballs", async () => {
  const quota = { bytesMax, usedBytes: 0 };
  const bytes = tarball(file("out/a", bytesMax));
  expect(await read(bytes, quota)).toBe(1);
  await expect(read(bytes, quota)).rejects.toMatchObject({ code: "UPLOAD_TOO_LARGE" });
});

it.each([
  ["too long", "n".repeat(300)],
  ["below a directory whose name is too long", `${"n".repeat(300)}/a`],
  ["cut by a NUL byte", `${"n".repeat(120)}\0a`],
])("a name that is %s is the sender's error", async (_what, name) => {
  const entries = readBoundedTarball(chunks(tarball(file(name, 1))), { bytesMax, usedBytes: 0 });
  await expect(
    unpackEntries(entries, await tempDirectory(), { isStrict: true }),
  ).rejects.toMatchObject({
    code: "UPLOAD_INVALID",
  });
});
