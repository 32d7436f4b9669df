/**
 * Goal: slow, lossy links cause no false deaths and hardly any suspicions, and failures are still
 * detected in time.
 * Method: clusters of the real state machine in virtual time. A lost segment delays its stream
 * until TCP retransmits it.
 */
import { describe, expect, it } from "vitest";

import { stepMembership } from "../../src/core/membership/membership.ts";
import type { SimNode } from "../support/membership-sim/node.ts";
import { createWorld } from "../support/membership-sim/world.ts";

const minute = 60_000;

function distantCluster(seed: number, size: number, rttMs: number) {
  const counts = { pings: 0, suspicions: 0, deaths: 0, reconnects: 0 };
  const step: typeof stepMembership = (state, input, now) => {
    const [next, effects] = stepMembership(state, input, now);
    for (const effect of effects) {
      const status = effect.kind === "changed" ? next.known.get(effect.id)?.status : undefined;
      if (status === "suspect" && input.kind === "tick") counts.suspicions += 1;
      if (status === "dead") counts.deaths += 1;
      if (effect.kind === "abandon") counts.reconnects += 1;
      if (effect.kind === "send" && effect.message.kind === "ping") counts.pings += 1;
    }
    return [next, effects];
  };
  const world = createWorld(seed, size, { step });
  world.surroundings.transitMs = () => {
    let transitMs = rttMs / 2;
    // Linux retransmits a lone segment after two round trips and 200 ms, and then backs off.
    for (let timeoutMs = 2 * rttMs + 200; world.chance.holds(0.01); timeoutMs *= 2) {
      transitMs += timeoutMs;
    }
    return transitMs;
  };
  world.run(20_000);
  expect(world.isAgreed()).toBe(true);
  Object.assign(counts, { pings: 0, suspicions: 0, reconnects: 0 });
  return { world, counts };
}

describe("a cluster with 1 % loss", () => {
  it.each([
    [2, 300],
    [3, 300],
    [7, 300],
    [3, 1_200],
  ])("of %i nodes that are %i ms apart suspects hardly anyone", (size, rttMs) => {
    const { world, counts } = distantCluster(1, size, rttMs);
    world.run(10 * minute);
    expect(counts).toMatchObject({ deaths: 0, reconnects: 0 });
    expect(counts.suspicions).toBeLessThanOrEqual(1);
  });

  it("still probes once a second at 300 ms", () => {
    const { world, counts } = distantCluster(1, 5, 300);
    world.run(minute);
    expect(counts.pings).toBeGreaterThan(5 * 58);
  });

  it("detects a frozen node within 10 s and a killed one within 1 s at 300 ms", () => {
    for (let seed = 1; seed <= 10; seed += 1) {
      const { world } = distantCluster(seed, 5, 300);
      const [frozen, killed, ...rest] = world.nodes.toReversed() as [
        SimNode,
        SimNode,
        ...SimNode[],
      ];
      const isDead = ({ id }: SimNode) =>
        rest.every(({ state }) => state?.known.get(id)?.status === "dead");
      world.run(world.chance.float() * 4_000);
      world.pause(frozen);
      expect(
        world.until(() => isDead(frozen), minute),
        `seed ${seed}`,
      ).toBeLessThan(10_000);
      world.kill(killed);
      expect(
        world.until(() => isDead(killed), minute),
        `seed ${seed}`,
      ).toBeLessThan(1_000);
    }
  });
});
