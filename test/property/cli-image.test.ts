/** Goal: the CLI's image and cache return what was written, and a damaged cache returns nothing. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import * as fc from "fast-check";
import { expect, it } from "vitest";

import { encodeImage } from "../../scripts/cli-image.ts";
import { createCodeCache } from "../../src/cli/loader/code-cache.ts";
import { openImage } from "../../src/cli/loader/image.ts";
import { tempDirectory } from "../support/temp-directory.ts";

const runs = {
  numRuns: Number(process.env["BLANKET_RUNS"] ?? 100),
};
const text = fc.string({ unit: "binary" });
const id = fc.stringMatching(/^[ab/.]{1,4}$/);

it("an image has each module under its own id", async () => {
  const path = join(await tempDirectory(), "image");
  const sources = new Map(await fc.sample(fc.tuple(id, text), runs));
  writeFileSync(path, encodeImage("hash", sources));
  const image = openImage(path);
  await fc.assert(
    fc.property(id, (each) => {
      expect(image.source(each)).toBe(sources.get(each));
    }),
    runs,
  );
});

it("a cache file with a changed byte or a missing end is ignored", async () => {
  const directory = await tempDirectory();
  const cache = createCodeCache(directory, "build");
  const path = join(directory, "run-build.code");
  const code = fc.uint8Array({ minLength: 1 }).map((bytes) => Buffer.from(bytes));
  const entries = fc.record({
    ids: fc.array(id),
    source: text,
    compiled: fc.array(fc.nat()),
    code,
  });
  await fc.assert(
    fc.property(entries, fc.nat(), (entry, place) => {
      cache.write("run", entry);
      expect(cache.read("run")).toEqual(entry);
      const bytes = readFileSync(path);
      const at = place % bytes.length;
      for (const damaged of [bytes.subarray(0, at), bytes.with(at, bytes.readUint8(at) ^ 1)]) {
        writeFileSync(path, damaged);
        expect(cache.read("run")).toBeUndefined();
      }
    }),
    runs,
  );
});
