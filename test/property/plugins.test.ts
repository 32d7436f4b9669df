/**
 * Goal: a plug-in's bytes decode the same however they are split, no bytes make the decoder throw,
 * and output that is sent again reaches the log once.
 */
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";

import * as fc from "fast-check";
import { expect, it } from "vitest";

import { openLogs } from "../../src/adapters/driver-plugin/logs.ts";
import { logName } from "../../src/core/log/live.ts";
import { maskText } from "../../src/core/log/masker.ts";
import { createDecoder, encode } from "../../src/plugins/wire.ts";
import { tempDirectory } from "../support/temp-directory.ts";

const runs = { numRuns: Number(process.env["BLANKET_RUNS"] ?? 200) };

function decodeInChunks(bytes: Uint8Array, size: number) {
  const decoder = createDecoder(String);
  const messages: unknown[] = [];
  for (let at = 0; at < bytes.length; at += size) {
    const problem = decoder.push(bytes.subarray(at, at + size), (each) => messages.push(each));
    if (problem !== undefined) return { messages, isBroken: true };
  }
  return { messages, isBroken: false };
}

const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(fc.integer(), fc.boolean(), fc.constantFrom(null, 0.5, 2 ** 40)),
    fc.string({ unit: "grapheme", maxLength: 80, size: "max" }),
    fc.uint8Array({ maxLength: 300, size: "max" }).map((bytes) => Buffer.from(bytes)),
    fc.array(tie("value"), { maxLength: 3 }),
    fc.array(fc.nat(), { minLength: 16 }),
    fc.dictionary(fc.constantFrom("a", "b"), tie("value"), { noNullPrototype: true }),
  ),
}));
const chunkSizes = fc.integer({ min: 1, max: 500 });

it("decodes messages however they are split", async () => {
  const messages = fc.array(
    value.map((each) => [2, "method", each]),
    { maxLength: 4 },
  );
  const property = fc.property(messages, chunkSizes, (sent, size) => {
    const bytes = Buffer.concat(sent.map((each) => Buffer.from(encode(each))));
    expect(decodeInChunks(bytes, size)).toEqual({ messages: sent, isBroken: false });
  });
  await fc.assert(property, runs);
});

it("gives any bytes the same verdict however they are split", async () => {
  const property = fc.property(fc.uint8Array({ maxLength: 60 }), chunkSizes, (rest, size) => {
    const bytes = Buffer.from([0x93, ...rest]);
    expect(decodeInChunks(bytes, size)).toEqual(decodeInChunks(bytes, 1));
  });
  await fc.assert(property, runs);
});

it.for([
  ["an extension type", [0x93, 0xd4, 0x72, 0x40]],
  ["an array of four billion values", [0x93, 0xdd, 0xff, 0xff, 0xff, 0xff]],
] as const)("rejects %s", ([, bytes]) => {
  expect(decodeInChunks(Buffer.from(bytes), 1).isBroken).toBe(true);
});

it("writes output once and masked, wherever the node restarts", async () => {
  const directory = await tempDirectory();
  const path = join(directory, logName("stdout"));
  const texts = fc.array(fc.constantFrom("hunter2", "hun", "x")).map((words) => words.join(""));
  const secretLists = fc.constantFrom<string[]>([], ["hunter2"]);
  const cutLists = fc.array(fc.nat(60), { maxLength: 3 });
  const property = fc.property(texts, secretLists, cutLists, (text, secrets, cuts) => {
    rmSync(path, { force: true });
    for (const cut of [...cuts, Infinity]) {
      const logs = openLogs(directory, secrets);
      const from = logs.offsets().stdout;
      logs.write("stdout", from, Buffer.from(text.slice(from, cut)));
      logs.write("stdout", 0, Buffer.from(text.slice(0, cut)));
      expect(logs.close(cut === Infinity)).toBeUndefined();
    }
    expect(readFileSync(path, "utf8")).toBe(maskText(text, secrets));
  });
  await fc.assert(property, runs);
});

it("says when output is missing", async () => {
  const [skipping, unmaskable] = [
    openLogs(await tempDirectory(), []),
    openLogs(await tempDirectory(), undefined),
  ];
  for (const logs of [skipping, unmaskable]) logs.write("stdout", 5, Buffer.from("x"));
  expect(skipping.close(true)).toContain("skipped 5 bytes");
  expect(unmaskable.close(true)).toContain("discarded");
});
