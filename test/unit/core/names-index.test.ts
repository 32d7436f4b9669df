import { Readable } from "node:stream";

import { expect, test } from "vitest";

import { hasIndexIn } from "../../../src/core/group/names-index.ts";

test.each(["utf8", "utf16le"] as const)("finds the name in %s across chunks", async (encoding) => {
  const byteByByte = (text: string) =>
    Readable.from(Array.from(Buffer.from(text, encoding), (byte) => Uint8Array.of(byte)));
  expect(await hasIndexIn(byteByByte("größe = $BLANKET_INDEX"))).toBe(true);
  expect(await hasIndexIn(byteByByte("BLANKET_ITEM and an INDEX"))).toBe(false);
});
