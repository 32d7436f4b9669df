import { Readable } from "node:stream";
import { gzipSync } from "node:zlib";

import * as fc from "fast-check";
import { expect, test } from "vitest";

import { isBackup } from "../../../src/archive/find-backup.ts";

const header = '{"kind":"header","format":1,"version":"0.5.0","at":1,"nodes":["a"]}\n';
const runs = { seed: 1, numRuns: 100 };
const content = fc.uint8Array({ maxLength: 4_000, size: "max" });

const split = (bytes: Buffer, at: number) =>
  Readable.from([bytes.subarray(0, at), bytes.subarray(at)]);

test("a backup is recognized with or without gzip, wherever its chunks end", async () =>
  await fc.assert(
    fc.property(content, fc.nat(2_000), async (rest, at) => {
      const plain = Buffer.concat([Buffer.from(header), rest]);
      expect(await isBackup(split(plain, at))).toBe(true);
      expect(await isBackup(split(gzipSync(plain), at))).toBe(true);
    }),
    runs,
  ));

test("no other file is, even if it only looks compressed", async () =>
  await fc.assert(
    fc.property(content, async (bytes) => {
      const damaged = Buffer.concat([gzipSync("").subarray(0, 10), bytes]);
      for (const file of [Buffer.from(bytes), gzipSync(bytes), damaged])
        expect(await isBackup(split(file, 1))).toBe(false);
    }),
    runs,
  ));
