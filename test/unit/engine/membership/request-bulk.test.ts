/**
 * Goal: a node that hangs while its connection lives holds up nobody who asks it for bytes.
 * Method: two networks in memory, and a clock that only the test moves.
 */
import { expect, it } from "vitest";

import { requestBulk } from "../../../../src/engine/membership/request-bulk.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createMemoryNetworks } from "../../../doubles/memory-network.ts";
import { endlessly, peerOn } from "../../../support/peers.ts";
import { ada, ben } from "../../../support/values.ts";

const aMinuteMs = 60_000;

it("is given up after a minute of silence, and not for pauses of whoever reads", async () => {
  const clock = createManualClock();
  const networks = createMemoryNetworks({ clock });
  const [asker, other] = [peerOn(ada, networks.join(ada)), peerOn(ben, networks.join(ben))];
  await Promise.all([asker.network.start(), other.network.start()]);
  asker.network.keepConnected(ben, other.network.addresses());
  other.answer(endlessly);
  await clock.run(100);

  const reader = new AbortController();
  const ports = { clock, network: asker.network };
  const { body } = await requestBulk(ports, ben, { kind: "blob", sha256: "" }, reader);
  const pieces = body[Symbol.asyncIterator]();
  expect((await pieces.next()).value).toHaveLength(1);
  await clock.run(10 * aMinuteMs);
  const next = pieces.next();
  next.catch(() => undefined);
  await clock.run(aMinuteMs - 1);
  expect(reader.signal.aborted).toBe(false);
  await clock.run(1);
  await expect(next).rejects.toThrow("has sent nothing for a minute");
});
