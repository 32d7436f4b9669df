/**
 * Goal: a compact probe is read as it was meant, and a damaged one is refused.
 * Method: generated probes and generated arrays through the codec.
 */
import * as fc from "fast-check";
import { expect, it } from "vitest";

import { pack, unpack } from "../../../../src/contract/records/message-pack.ts";
import { decodeFrame, encodeFrame } from "../../../../src/contract/wire/frames.ts";
import type { PeerMessage } from "../../../../src/core/peer/message.ts";

const seed = Number(process.env["BLANKET_SEED"] ?? 7);
const fields = [1, 7, 99, 2, 1_000, [12, 250], 5, 9, "00ff", 3, 40, { tokens: "ff00" }];
const pong = {
  kind: "member",
  message: { kind: "pong", number: 7, rumours: [], digest: 99 },
  vitals: {
    free: 2,
    clock: 1_000,
    load: [0.12, 2.5],
    disk: { freeBytes: 5, totalBytes: 9 },
    root: "00ff",
    told: { boot: 3, number: 40 },
    tokens: "ff00",
  },
} as const satisfies PeerMessage;

it("has its fields in a fixed order, and may get more", () => {
  expect(unpack(encodeFrame(pong))).toEqual(fields);
  expect(decodeFrame(pack([...fields, "later"]))).toMatchObject({ value: pong });
});

it("is not used without a digest", () => {
  const message = { kind: "pong", number: 7, rumours: [] } as const;
  expect(unpack(encodeFrame({ ...pong, message }))).toEqual({ ...pong, message });
});

it("loses nothing", async () => {
  const average = fc.oneof(
    fc.nat().map((percent) => percent / 100),
    fc.double({ min: 0, noNaN: true, noDefaultInfinity: true }),
  );
  const vitals = fc.record(
    { load: fc.array(average), free: fc.nat(), mood: fc.string() },
    { requiredKeys: [], noNullPrototype: true },
  );
  const roundTrips = fc.property(vitals, fc.constantFrom("ping", "pong"), (changes, kind) => {
    const message = { ...pong.message, kind };
    const value = { ...pong, message, vitals: { ...pong.vitals, ...changes } };
    expect(decodeFrame(encodeFrame(value))).toEqual({ kind: "message", value, unknownDeltas: 0 });
  });
  await fc.assert(roundTrips, { seed });
});

it("with a missing or damaged field is malformed, or a message that can be sent again", async () => {
  const position = fc.nat(fields.length - 1);
  const isSafe = fc.property(position, fc.jsonValue(), (at, value) => {
    expect(decodeFrame(pack(fields.slice(0, at)))).toEqual({ kind: "malformed" });
    const decoded = decodeFrame(pack(fields.map((field, index) => (index === at ? value : field))));
    if (decoded.kind === "message") encodeFrame(decoded.value);
    else expect(decoded.kind).toBe("malformed");
  });
  await fc.assert(isSafe, { seed });
});
