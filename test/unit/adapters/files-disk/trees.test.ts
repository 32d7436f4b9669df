/**
 * Goal: tree parts are unpacked only inside the task's directory, whatever they contain.
 * Method: tar files from our own writer, which accepts any name, on a real disk.
 */
import { existsSync, readdirSync, readFileSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";

import { expect, it } from "vitest";

import { createDiskFiles } from "../../../../src/adapters/files-disk/files-disk.ts";
import { tarOf } from "../../../../src/archive/pack.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createSilentLog } from "../../../doubles/silent-log.ts";
import { taskIdAt } from "../../../support/stored.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

const bytesOf = (text) => Readable.from([Buffer.from(text)]);
const file = (path, text = "x") => ({
  kind: "file",
  path,
  isExecutable: false,
  sizeBytes: text.length,
  read: () => bytesOf(text),
});
const link = (path, target) => ({ kind: "link", path, target });

async function disk(given) {
  const dataDirectory = given ?? (await tempDirectory());
  const ports = { log: createSilentLog(), clock: createManualClock(Date.now()) };
  const files = createDiskFiles(ports, { dataDirectory });
  const id = taskIdAt(1);
  const single = async (path, text) => ({ path, ...(await files.storeBlob(bytesOf(text), 1e6)) });
  return {
    dataDirectory,
    files,
    single,
    directory: files.directoryOf(id),
    part: async (path, entries) => ({
      path,
      unpack: true,
      ...(await files.storeBlob(tarOf(entries), 1e6)),
    }),
    prepare: (uploads) =>
      files.prepare({ id, attempt: 1, files: uploads, include: [], includeFrom: "/" }),
  };
}

it.each([
  ["a parent path", [[file("../escaped")]]],
  ["a reserved name", [[file("./Blanket.stdout.log")]]],
  ["a path below a reserved name", [[file("blanket.progress/x")]]],
  ["a link with a reserved name", [[link("blanket.stdout.log", "other")]]],
  ["a link to the outside", [[file("up/escaped")], [link("up", "..")]]],
  ["a file below another part's link", [[file("here/blanket.stdout.log")], [link("here", ".")]]],
])("refuses %s", async (_what, parts) => {
  const { part, prepare, directory } = await disk();
  const uploads = await Promise.all(parts.map((entries) => part(".", entries)));
  await expect(prepare(uploads)).rejects.toMatchObject({ code: "UPLOAD_INVALID" });
  expect(existsSync(join(directory, "../escaped"))).toBe(false);
  expect(readdirSync(directory).filter((name) => /^blanket/i.test(name))).toEqual([]);
});

it("refuses a part that is not a tar file", async () => {
  const { single, prepare } = await disk();
  const upload = { ...(await single("src", "text")), unpack: true };
  await expect(prepare([upload])).rejects.toMatchObject({ code: "UPLOAD_INVALID" });
});

it("lets the later upload win, and creates an empty tree", async () => {
  const { part, single, prepare, directory } = await disk();
  await prepare([
    await single("a", "early"),
    await part(".", [file("a", "tree"), file("b", "tree"), file("in/c", "tree")]),
    await part("in", [file("c", "inner")]),
    await single("b", "late"),
    await part("empty", []),
  ]);
  const read = (path) => readFileSync(join(directory, path), "utf8");
  expect(["a", "b", "in/c"].map(read)).toEqual(["tree", "late", "inner"]);
  expect(readdirSync(join(directory, "empty"))).toEqual([]);
});

it("protects a kept blob from pruning, also after a restart", async () => {
  const { single, dataDirectory } = await disk();
  const [kept, other] = [await single("a", "kept"), await single("b", "other")];
  for (const { sha256 } of [kept, other]) {
    utimesSync(join(dataDirectory, "blobs", sha256.slice(0, 2), sha256), 1, 1);
  }
  expect(await (await disk(dataDirectory)).files.keepBlob(kept.sha256)).toBe(4);
  const { files } = await disk(dataDirectory);
  await files.pruneBlobs(() => false);
  expect(await files.hasBlob(kept.sha256)).toBe(true);
  expect(await files.keepBlob(other.sha256)).toBeUndefined();
});
