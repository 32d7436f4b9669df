/**
 * Goal: an archive's bytes depend only on its content, so a broken transfer can continue anywhere.
 * Method: random content and chunk sizes, compared with zlib and with the whole archive.
 */
import { createHash } from "node:crypto";
import { buffer } from "node:stream/consumers";
import { gunzipSync } from "node:zlib";

import * as fc from "fast-check";
import { expect, it } from "vitest";

import { gzipped, gzippedText } from "../../src/archive/gzip.ts";
import { tarBytesOf, tarFrom, tarOf } from "../../src/archive/pack.ts";

const settings = {
  numRuns: Number(process.env["BLANKET_RUNS"] ?? 40),
};

/** The size of the blocks that are compressed or stored as a whole. */
const blockBytes = 4 * 0xffff;

function noise(outputLength: number, seed = ""): Buffer {
  return createHash("shake128", { outputLength }).update(seed).digest();
}

const runs = fc
  .tuple(
    fc.boolean(),
    fc.oneof(fc.nat(300_000), fc.constantFrom(1, 0xffff, blockBytes - 1, blockBytes)),
    fc.string(),
  )
  .map(([isNoise, size, seed]) => (isNoise ? noise(size, seed) : Buffer.alloc(size, `${seed}.`)));
const chunkSizes = fc.array(fc.oneof(fc.nat(3), fc.nat(2 * blockBytes)), { maxLength: 5 });

async function* chunked(bytes: Buffer, sizes: readonly number[] = []) {
  for (let at = 0; at < bytes.length;) {
    for (const size of [...sizes, 10_000]) yield bytes.subarray(at, (at += size));
  }
}

it("shrinks text with base64 to about the size of what that encodes", async () => {
  const random = noise(3 * blockBytes);
  const text = Buffer.from(`${random.toString("base64")}\n${"a line\n".repeat(100_000)}`);
  const zipped = await buffer(gzippedText(chunked(text)));
  expect(gunzipSync(zipped).equals(text)).toBe(true);
  expect(zipped.length).toBeLessThan(1.03 * random.length);
});

it("writes gzip that zlib reads, with the same bytes for any chunking", async () => {
  await fc.assert(
    fc.property(fc.array(runs, { maxLength: 4 }), chunkSizes, async (parts, sizes) => {
      const content = Buffer.concat(parts);
      const zipped = await buffer(gzipped(chunked(content, sizes)));
      expect(gunzipSync(zipped).equals(content)).toBe(true);
      expect(zipped.equals(await buffer(gzipped(chunked(content))))).toBe(true);
    }),
    { ...settings, examples: [[[], []] as never, [[noise(2 * blockBytes)], [1]]] },
  );
});

it("compresses the text between random blocks, which barely grow", async () => {
  const parts = [noise(blockBytes), Buffer.alloc(4 * blockBytes, "frog"), noise(blockBytes, "2")];
  const { length } = await buffer(gzipped(chunked(Buffer.concat(parts))));
  expect(length).toBeLessThan(2.05 * blockBytes);
});

it("compresses only the zeros between small random files", async () => {
  const files = fc.array(fc.tuple(fc.integer({ min: 5_000, max: 70_000 }), fc.nat(2_500)), {
    minLength: 1,
    maxLength: 3,
  });
  await fc.assert(
    fc.property(files, async (sizes) => {
      const unit = sizes.flatMap(([data, zeros]) => [noise(data), Buffer.alloc(zeros)]);
      const content = Buffer.alloc(2 * blockBytes, Buffer.concat(unit));
      const zipped = await buffer(gzipped(chunked(content)));
      expect(gunzipSync(zipped).equals(content)).toBe(true);
      expect(zipped.length).toBeLessThan(1.02 * content.filter(Boolean).length);
    }),
    { numRuns: Math.ceil(settings.numRuns / 4) },
  );
});

// A long or non-ASCII name takes an extended header.
const paths = fc.constantFrom("a", "data/b.csv", "größe", "long/".repeat(60) + "name");
const entries = fc.oneof(
  paths.map((path) => ({ kind: "directory", path }) as const),
  fc.record({ kind: fc.constant("link" as const), path: paths, target: paths }),
  fc.tuple(paths, fc.oneof(fc.nat(2_000), fc.constantFrom(0, 512))).map(([path, sizeBytes]) => ({
    kind: "file" as const,
    path,
    sizeBytes,
    isExecutable: false,
    read: (start = 0) => chunked(noise(sizeBytes, path).subarray(start), [100]),
  })),
);

it("continues a tar file from any byte", async () => {
  await fc.assert(
    fc.property(fc.array(entries, { maxLength: 6 }), fc.nat(), async (all, chosen) => {
      const whole = await buffer(tarOf(all));
      const starts = [chosen % whole.length, whole.length];
      let border = 0;
      for (const entry of all) {
        starts.push(border, border + 511, border + 512, border + 513);
        border += tarBytesOf(entry);
        starts.push(border - 1, border);
      }
      for (const start of starts) {
        const rest = await buffer(tarFrom(all, start));
        expect(rest.equals(whole.subarray(start)), `from ${start}`).toBe(true);
      }
    }),
    settings,
  );
});
