/**
 * Goal: an idle node sends little, however large its cluster is, and still repairs what it missed.
 * Method: whole engines in virtual time, whose messages are encoded and counted.
 */
import { expect, it } from "vitest";

import { encodeFrame } from "../../../../src/contract/wire/frames.ts";
import type { Voice } from "../../../sim/network/voice.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

/** The frame's length (4), the yamux header (12), and Noise's length and tag (18). */
const framingBytes = 34;

it.each([3, 10])("each of %i idle nodes sends under 220 B/s", async (size) => {
  let bytes = 0;
  const voice: Voice = (message) => {
    bytes += encodeFrame(message).length + framingBytes;
    return message;
  };
  const nodes = Array.from({ length: size }, (_, index) => [`n${index}`, { voice }] as const);
  const cluster = await startVirtualCluster(Object.fromEntries(nodes));
  await cluster.pass(10_000);
  bytes = 0;
  await cluster.pass(30_000);
  expect(bytes / size / 30).toBeGreaterThan(150);
  expect(bytes / size / 30).toBeLessThan(220);
});
