import { encodeFrame } from "../../../../src/contract/wire/frames.ts";
import { frameHeader } from "../../../../src/contract/wire/framing.ts";
import type { NodeId } from "../../../../src/core/ids.ts";
import type { Vitals } from "../../../../src/core/membership/member.ts";
import { nextTickAt, stepMembership } from "../../../../src/core/membership/membership.ts";

export interface Cost {
  messages: number;
  /** Frames with their length prefix, without Noise, yamux and TCP. */
  bytes: number;
  /** For stepping the state machine and encoding its frames. */
  cpuMs: number;
}

/** Counts what simulated members spend, without the simulator's own work. */
export interface Meter {
  readonly step: typeof stepMembership;
  /** The cost of `act` for all members together, and for `member` alone. */
  measure(member: NodeId | undefined, act: () => void): { total: Cost; own: Cost };
}

const vitals: Vitals = {
  free: 8,
  clock: 1_800_000_000_000,
  load: [0.15, 0.25, 0.35],
  disk: { freeBytes: 2e11, totalBytes: 5e11 },
  root: "0".repeat(16),
  told: { boot: 1, number: 1_000 },
};

export function createMeter(): Meter {
  let accountsOf: ((id: NodeId) => readonly Cost[]) | undefined;
  return {
    step(state, input, now) {
      if (accountsOf === undefined) return stepMembership(state, input, now);
      const start = process.cpuUsage();
      const [next, effects] = stepMembership(state, input, now);
      nextTickAt(next);
      const frames = effects
        .filter((effect) => effect.kind === "send")
        .map(({ message }) => encodeFrame({ kind: "member", message, vitals }).length);
      const { user, system } = process.cpuUsage(start);
      for (const cost of accountsOf(state.self)) {
        cost.messages += frames.length;
        cost.bytes += frames.reduce((sum, size) => sum + frameHeader(size).length + size, 0);
        cost.cpuMs += (user + system) / 1_000;
      }
      return [next, effects];
    },
    measure(member, act) {
      const total = { messages: 0, bytes: 0, cpuMs: 0 };
      const own = { ...total };
      accountsOf = (id) => (id === member ? [total, own] : [total]);
      act();
      accountsOf = undefined;
      return { total, own };
    },
  };
}
