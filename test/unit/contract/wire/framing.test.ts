/**
 * Goal: frames come out of a stream of bytes as they went in, however it was cut.
 * Method: fast-check over frames and cuts.
 */
import { assert, integer, array, property, uint8Array } from "fast-check";
import { expect, it } from "vitest";

import { firstFrame, frameHeader } from "../../../../src/contract/wire/framing.ts";
import { joined } from "../../../../src/core/bytes.ts";

const runs = { numRuns: Number(process.env["BLANKET_RUNS"] ?? 100) };
const bytesMax = 40;

/** All frames of a stream that arrives in these pieces. */
function framesOf(pieces: readonly Uint8Array[]): readonly Uint8Array[] {
  const frames: Uint8Array[] = [];
  let received: Uint8Array = new Uint8Array(0);
  for (const piece of pieces) {
    received = joined(received, piece);
    let first = firstFrame(received, bytesMax);
    while (first.kind === "frame") {
      frames.push(first.frame);
      received = first.rest;
      first = firstFrame(received, bytesMax);
    }
    expect(first.kind).toBe("partial");
  }
  return frames;
}

it("gives the frames that were written, wherever the stream is cut", async () => {
  await assert(
    property(
      array(uint8Array({ maxLength: bytesMax }), { maxLength: 6 }),
      integer({ min: 1, max: 60 }),
      (frames, length) => {
        const stream = Buffer.concat(frames.flatMap((each) => [frameHeader(each.length), each]));
        const pieces = Array.from({ length: Math.ceil(stream.length / length) }, (_, index) =>
          stream.subarray(index * length, (index + 1) * length),
        );
        expect(framesOf(pieces).map((each) => [...each])).toEqual(frames.map((each) => [...each]));
      },
    ),
    runs,
  );
});

it("says of a frame over the limit as soon as its length is known", () => {
  expect(firstFrame(frameHeader(bytesMax + 1), bytesMax)).toEqual({ kind: "too-long" });
  expect(firstFrame(frameHeader(bytesMax), bytesMax)).toEqual({ kind: "partial" });
});
