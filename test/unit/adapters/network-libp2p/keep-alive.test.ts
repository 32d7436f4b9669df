/**
 * Goal: link pings cost a large cluster little, and come before anything closes an idle connection.
 * Method: the interval for several cluster sizes.
 */
import { expect, it } from "vitest";

import { silenceMs, socketTimeouts } from "../../../../src/adapters/network-libp2p/keep-alive.ts";
import { periodMs } from "../../../../src/core/membership/ping.ts";

it.each([1, 9, 49, 90])("two rounds of probes over %i links come before a link ping", (links) => {
  expect(silenceMs(links, true)).toBeGreaterThanOrEqual(2 * links * periodMs);
});

it.each([1, 249, 999])("with %i links, one end pings first, and both do in time", (links) => {
  const latestMs = silenceMs(links, false);
  expect(silenceMs(links, true)).toBeLessThan(latestMs);
  expect(latestMs).toBeLessThan(Math.min(4 * 60_000, ...Object.values(socketTimeouts)));
});
