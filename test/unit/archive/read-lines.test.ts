/**
 * Goal: a list of tasks is read to its end, also where a crash has torn that end off.
 * Method: files that were appended to, and cut at every length.
 */
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { gzipSync } from "node:zlib";

import { expect, test } from "vitest";

import { readLines, readLinesOf } from "../../../src/archive/read-lines.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

async function all(lines: AsyncIterable<string>): Promise<readonly string[]> {
  const found: string[] = [];
  for await (const line of lines) found.push(line);
  return found;
}

async function* pieces(text: string, length: number): AsyncGenerator<Uint8Array> {
  const bytes = Buffer.from(text);
  for (let at = 0; at < bytes.length; at += length) yield bytes.subarray(at, at + length);
}

test.each([1, 3, 100])("lines come whole from pieces of %i bytes", async (length) => {
  expect(await all(readLines(pieces("ä\n\nfrög\nlast", length)))).toEqual(["ä", "frög", "last"]);
  await expect(all(readLines(pieces("x".repeat(1_000_000), 9_999)))).rejects.toThrow("too long");
});

test("a torn end costs no line before it, however slowly they are read", async () => {
  const path = join(await tempDirectory(), "list.jsonl.gz");
  const lines = Array.from({ length: 5_000 }, (_, line) => `${line} ${randomUUID()}`);
  const whole = gzipSync(lines.map((line) => `${line}\n`).join(""));
  writeFileSync(path, Buffer.concat([whole, gzipSync("torn\n").subarray(0, 15)]));
  const found: string[] = [];
  for await (const line of readLinesOf(path)) {
    if (found.push(line) % 1_000 === 0) await setTimeout(5);
  }
  expect(found).toEqual(lines);
});

test("what was whole before a torn end counts, and other damage is an error", async () => {
  const path = join(await tempDirectory(), "list.jsonl.gz");
  const [first, second] = ["one\ntwo\n", "three\n"].map((text) => gzipSync(text));
  const whole = Buffer.concat([first ?? "", second ?? ""].map((part) => Buffer.from(part)));
  writeFileSync(path, whole);
  expect(await all(readLinesOf(path))).toEqual(["one", "two", "three"]);
  for (let end = first?.length ?? 0; end < whole.length; end += 1) {
    writeFileSync(path, whole.subarray(0, end));
    expect([
      ["one", "two"],
      ["one", "two", "three"],
    ]).toContainEqual(await all(readLinesOf(path)));
  }
  writeFileSync(path, "no archive at all");
  await expect(all(readLinesOf(path))).rejects.toThrow("incorrect header check");
  await expect(all(readLinesOf(`${path}.missing`))).rejects.toThrow("ENOENT");
});
