import { assert, jsonValue, property } from "fast-check";
import { expect, test } from "vitest";

import { pack } from "../../../../src/contract/records/message-pack.ts";
import { recordBytes } from "../../../../src/core/peer/record-size.ts";
import { anyRecord } from "../../../support/arbitraries.ts";

test("a record's size is that on the wire, or slightly more", async () => {
  await assert(
    property(anyRecord, jsonValue({ stringUnit: "grapheme" }), (known, later) => {
      const record = { ...known, started: {}, ended: {}, later, escaped: "\u0001".repeat(2_000) };
      const { length } = pack(record);
      expect(recordBytes(record)).toBeGreaterThanOrEqual(length);
      expect(recordBytes(record)).toBeLessThan(1.05 * length);
    }),
  );
});
