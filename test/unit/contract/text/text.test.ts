/**
 * Goal: text is read the same however it was saved and however it is cut into chunks.
 * Method: tables, each case read whole and one byte or character at a time.
 */

import { describe, expect, it } from "vitest";

import { createJsonSplitter } from "../../../../src/contract/text/split-json.ts";
import { createChunkDecoder, decodeText } from "../../../../src/core/decode-text.ts";

const text = '{"a": "café"}\r\n{"b": "🦦 \uFEFF"}\n';
const utf16 = (content: string) => Buffer.from(content, "utf16le");

function decodeBytewise(bytes: Uint8Array) {
  const decode = createChunkDecoder();
  let all = "";
  for (let at = 0; at <= bytes.length; at += 1) {
    const part = decode(bytes.subarray(at, at + 1), at === bytes.length);
    all += part.text;
    if (part.problem) return { text: all, problem: part.problem };
  }
  return { text: all };
}

describe.each([decodeText, decodeBytewise])("decoding %#", (decode) => {
  it.each([
    ["UTF-8", Buffer.from(text)],
    ["UTF-8 with a BOM", Buffer.from(`\uFEFF${text}`)],
    ["UTF-16LE", utf16(`\uFEFF${text}`)],
    ["UTF-16BE", utf16(`\uFEFF${text}`).swap16()],
  ])("reads %s", (_name, bytes) => {
    expect(decode(bytes)).toEqual({ text });
  });

  it.each([
    ["Latin-1", Buffer.from("one\n\ncafé\nfour\n", "latin1")],
    ["UTF-8", Buffer.from("one\né").subarray(0, -1)],
    ["UTF-16", utf16("\uFEFFone\ntwo").subarray(0, -1)],
    ["UTF-32", Buffer.from([0xff, 0xfe, 0, 0, 0x7b, 0, 0, 0])],
    ["without a byte order mark", utf16("one\n")],
    ["without a byte order mark", utf16("one\n").swap16()],
    ["without a byte order mark", utf16("да\n")],
  ])("refuses case %#, and names %s", (name, bytes) => {
    expect(decode(bytes).problem).toContain(name);
  });
});

/** Each value as `LINE:a`, or `LINE:!` if it is not JSON. */
function split(chunks: readonly string[]): string {
  const splitter = createJsonSplitter();
  const pieces = chunks.flatMap((chunk) => splitter.push(chunk));
  const { pieces: last, unclosedLine } = splitter.end();
  const shown = [...pieces, ...last].map((piece) => {
    try {
      return `${piece.line}:${JSON.parse(piece.text).a}`;
    } catch {
      return `${piece.line}:!`;
    }
  });
  return [...shown, ...(unclosedLine ? ["unclosed"] : [])].join(" ");
}

describe("splitting JSON", () => {
  const values = [{ a: 1, b: [{ c: '}"{[' }] }, { a: 2 }];

  it.each([
    ['{"a":1}\n\n \n{"a":2}', "1:1 4:2"],
    ['{"a":1}\r\n{"a":2}\r{"a":3}', "1:1 2:2 3:3"],
    ['{"a":1}{"a":2},\n\uFEFF{"a":3},\n', "1:1 1:2 2:3"],
    [JSON.stringify(values), "1:1 1:2"],
    [JSON.stringify(values, undefined, 2), "2:1 10:2"],
    [JSON.stringify(values, undefined, 2).replaceAll("  ", ""), "2:1 10:2"],
    [values.map((value) => JSON.stringify(value, undefined, 2)).join("\n"), "1:1 9:2"],
    ['{"b":\n  {}, "a":1}\n', "1:1"],
    ['{"a":1\n{"a":2}\n{"a":"x\n{"a":4}\n{"a":\n{"a":6}', "1:! 2:2 3:! 4:4 5:! 6:6"],
    ['{"a":1}, "b":2}\nsome { text\n{"a":3}', "1:! 2:! 3:3"],
    ['[{"a":1}, oops, {"a":3}]', "1:1 1:! 1:3"],
    ['[{"a":1},\n{"a":2}', "1:1 2:2 unclosed"],
    ["[]", ""],
  ])("finds the values of %j", (input, expected) => {
    expect(split([input])).toBe(expected);
    expect(split(input.split(""))).toBe(expected);
  });
});
