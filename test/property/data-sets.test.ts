/** Goal: manifests, streams of files and uses of data sets are read exactly, or refused. */
import { Readable } from "node:stream";

import {
  array,
  assert,
  constantFrom,
  dictionary,
  integer,
  nat,
  property,
  uint8Array,
} from "fast-check";
import { describe, expect, it } from "vitest";

import { decodeFrames, encodeFrames } from "../../src/core/data/frames.ts";
import { indexOfPath, manifestHeader, parseManifest } from "../../src/core/data/manifest.ts";
import { dataUseText, parseDataUse } from "../../src/core/spec/data-use.ts";
import { versionOf } from "../support/data-sets.ts";

const parse = (text: Uint8Array | string) => parseManifest(Buffer.from(text), async () => {});
const invalid = { code: "UPLOAD_INVALID" };

const name = constantFrom(
  "a",
  "a-b",
  "a.b",
  'q"\\',
  "two\nlines",
  " é ",
  "😀",
  "caf\0e9",
  "\u2028",
);
const path = array(name, { minLength: 1, maxLength: 3 }).map((names) => names.join("/"));
const contents = dictionary(path, constantFrom("", "x", "y", "longer"), { maxKeys: 8 });

describe("a manifest", () => {
  it("gives back its files, unless one is inside another", async () => {
    await assert(
      property(contents, async (given) => {
        const { files, text } = versionOf(given);
        if (files.some((a) => files.some((b) => b.path.startsWith(`${a.path}/`)))) {
          await expect(parse(text)).rejects.toMatchObject(invalid);
          return;
        }
        const manifest = await parse(text);
        expect(manifest.length).toBe(files.length);
        for (const [index, { bytes: _bytes, ...file }] of files.entries()) {
          expect(manifest.at(index)).toEqual(file);
          expect(indexOfPath(manifest, file.path)).toBe(index);
          const twins = files.flatMap(({ sha256 }, at) => (sha256 === file.sha256 ? at : []));
          expect([...manifest.withContent(file.sha256)].toReversed()).toEqual(twins);
        }
        expect([...manifest.withContent("0".repeat(64))]).toEqual([]);
      }),
    );
  });

  it("is refused or has only safe paths, whatever byte is changed", async () => {
    const { text } = versionOf({ "a/b": "x", "a/c/": "", "d.sh": "y" });
    await assert(
      property(nat(text.length - 1), nat(255), async (at, byte) => {
        const result = await parse(text.with(at, byte)).catch((error: unknown) => error);
        if (result instanceof Error) expect(result).toMatchObject(invalid);
        else
          for (let index = 0; index < result.length; index += 1)
            expect(result.at(index).path).not.toMatch(/^\/|\/\/|(^|\/)\.\.?(\/|$)/);
      }),
    );
  });

  const line = (text: string, size = 1) =>
    `${"a".repeat(64)} ${size} 644 ${JSON.stringify(text)}\n`;
  it.each([
    ["a path that leaves it", line("../x")],
    ["an absolute path", line("/x")],
    ["a NUL", line("a\0b")],
    ["a NUL that hides a slash", line("..\u00002fx")],
    ["a second spelling of é", line("\0c3\0a9")],
    ["a repeated path", line("a") + line("a")],
    ["an unsorted path", line("b") + line("a")],
    ["a file that is a directory too", line("a", 0) + line("a/", 0)],
    ["two sizes of one content", line("a") + line("b", 2)],
    ["a long name", line("é".repeat(128))],
    ["a last line without an end", line("a").trimEnd()],
  ])("refuses %s", async (_what, lines) => {
    await expect(parse(manifestHeader + lines)).rejects.toMatchObject(invalid);
  });

  it("refuses too many files before it reads any", async () => {
    await expect(parse(manifestHeader + "\n".repeat(4_000_001))).rejects.toMatchObject({
      code: "UPLOAD_TOO_LARGE",
    });
  });
});

describe("a stream of files", () => {
  async function decoded(
    chunks: readonly Uint8Array[],
    isSkipped: (index: number) => boolean = () => false,
  ) {
    const found = [];
    for await (const frame of decodeFrames(Readable.from(chunks))) {
      const bytes = isSkipped(found.length) ? undefined : await Array.fromAsync(frame.chunks);
      found.push(bytes && Buffer.concat(bytes));
    }
    return found;
  }

  it("gives back its files however it is split, and is refused if it is cut", async () => {
    const files = array(uint8Array({ minLength: 1, maxLength: 200 }), { maxLength: 5 });
    await assert(
      property(files, integer({ min: 1, max: 300 }), async (given, size) => {
        const frames = given.map((bytes) => {
          return { sha256: "b".repeat(64), offset: 7, length: bytes.length, chunks: [bytes] };
        });
        const whole = Buffer.concat(await Array.fromAsync(encodeFrames(Readable.from(frames))));
        const chunks = Array.from({ length: Math.ceil(whole.length / size) }, (_, index) =>
          whole.subarray(index * size, (index + 1) * size),
        );
        const isOdd = (index: number) => index % 2 === 1;
        expect(await decoded(chunks, isOdd)).toEqual(
          given.map((bytes, index) => (isOdd(index) ? undefined : Buffer.from(bytes))),
        );
        if (given.length > 0)
          await expect(decoded([whole.subarray(0, -1)])).rejects.toMatchObject(invalid);
      }),
    );
  });
});

it("a use of a data set is refused, or stays inside the task's directory and is written as read", async () => {
  const piece = constantFrom("cats", "@", "3", "0", ":", "/", ".", "..", "-", " ", "é");
  await assert(
    property(array(piece, { maxLength: 7 }), (pieces) => {
      let use;
      try {
        use = parseDataUse(pieces.join(""));
      } catch (error) {
        expect(error).toMatchObject({ code: "FIELD_INVALID" });
        return;
      }
      expect(use.path).not.toMatch(/^\/|(^|\/)\.\.?(\/|$)/);
      expect(parseDataUse(dataUseText(use))).toEqual(use);
    }),
  );
});
