/**
 * Goal: modification times and holes survive being written down, and times keep their order.
 * Method: generated times, names and contents.
 */
import { gzipSync } from "node:zlib";

import { array, assert, constantFrom, integer, nat, property, tuple } from "fast-check";
import { expect, it } from "vitest";

import { formatTimeList, parseTimeList } from "../../src/archive/time-list.ts";
import { backdated } from "../../src/core/output/file-times.ts";
import { withoutZeros } from "../../src/core/output/holes.ts";

const joined = (...pieces) => array(constantFrom(...pieces)).map((all) => all.join(""));

it("a list of times reads back, whatever its names", async () => {
  const records = array(
    tuple(joined("a", " ", "\n", "/", "1.", "é", "\0e9"), integer({ min: 0, max: 4e12 })),
  );
  await assert(
    property(records, async (given) => {
      const times = new Map(given);
      expect(await parseTimeList(formatTimeList(times))).toEqual(times);
    }),
  );
});

it("a list of times takes what GNU find writes", async () => {
  const text = ["1798734590.1239999990 ", "-5.0000000000 old", "7 a b", ""].join("\0");
  expect(Object.fromEntries(await parseTimeList(gzipSync(text)))).toEqual({
    "": 1_798_734_590_123,
    old: 0,
    "a b": 7_000,
  });
});

it("any other text is a list of times, or is refused", async () => {
  await assert(
    property(joined("1", ".", "-", " ", "\0", "a", "e9"), async (text) => {
      const count = await parseTimeList(gzipSync(text)).then(
        ({ size }) => size,
        ({ code }) => code,
      );
      const isValid = /^(?:-?\d{1,12}(?:\.\d*)? [^\0]*\0)*$/.test(text);
      expect(count).toEqual(isValid ? expect.any(Number) : "UPLOAD_INVALID");
    }),
  );
});

it("backdated times keep their order, and move no further than they must", async () => {
  await assert(
    property(array(nat(60)), nat(60), (given, latest) => {
      const moved = backdated(given, latest);
      const times = [...new Set(given)].toSorted((a, b) => b - a);
      let above = latest + 1;
      const expected = times.map((time) => (above = Math.min(time, above - 1)));
      expect(times.map((time) => moved.get(time) ?? time)).toEqual(expected);
    }),
  );
});

it("a piece without its zeros writes the same bytes, and no empty block", async () => {
  await assert(
    property(nat(9_000), nat(20_000), array(nat(20_000), { maxLength: 4 }), (offset, size, set) => {
      const bytes = Buffer.alloc(size);
      for (const at of set) bytes[at] = 1;
      const written = Buffer.alloc(size);
      const pieces = withoutZeros({ offset, bytes });
      for (const piece of pieces) written.set(piece.bytes, piece.offset - offset);
      expect(written.equals(bytes)).toBe(true);
      expect(Buffer.concat(pieces.map((piece) => piece.bytes)).length).toBeLessThanOrEqual(
        set.length * 4_096,
      );
    }),
  );
});
