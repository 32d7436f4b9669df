import type { Bugs } from "./bug.ts";

/** Flaws that make two attempts of one task overlap. */
export const leaseBugs: Bugs = {
  "lease-forgotten": {
    story: "restarted-voter",
    what: "a voter that was started anew does not wait for the leases that it gave (F31)",
    changes: [
      {
        file: "src/engine/consensus/leases.ts",
        text: "Math.max(state.startedAt, given, state.given.get(id) ?? 0)",
        fault: "Math.max(given, state.given.get(id) ?? 0)",
      },
    ],
  },
  "lease-uninherited": {
    story: "new-voters",
    what: "a new voter does not wait for the leases that those before it gave (F31)",
    changes: [
      {
        file: "src/engine/consensus/votes.ts",
        text: "if (epoch > 0 && held === undefined) state.deps.leases.tookOver(id);",
        fault: "",
      },
    ],
  },
  "lease-with-grace": {
    story: "lost-owner",
    what: "what runs without a lease is asked to end, and given its time (F32)",
    changes: [
      {
        file: "test/sim/host/sim-keeper.ts",
        text: 'return commands.stop(run.command, "lapsed", 0);',
        fault: 'return commands.stop(run.command, "lapsed", 60_000);',
      },
    ],
  },
  "lease-renewed": {
    story: "late-start",
    what: "a voter renews a lease that it gave away (F33)",
    changes: [
      {
        file: "src/engine/consensus/leases.ts",
        text: "if ((vote?.gave ?? 0) >= attempt) return false;",
        fault: "",
      },
    ],
  },
  "lease-ignored": {
    story: "unleased-start",
    what: "a node that too few voters answer runs the task all the same (F40)",
    changes: [
      {
        file: "src/engine/consensus/leases.ts",
        text: "return leftMs > 0 ? leftMs : undefined;",
        fault: "return leftMs > 0 ? leftMs : noLease;",
      },
    ],
  },
  "lease-by-value": {
    story: "failed-move",
    what: "a voter minds its lease only while the claim is the last that it voted for (F41)",
    changes: [
      {
        file: "src/core/register/acceptor.ts",
        text: "lostAttempt !== undefined && context.leaseMayStand(",
        fault: `state.accepted?.phase === "CLAIMED" && state.accepted.n === lostAttempt &&
    context.leaseMayStand(`,
      },
    ],
  },
};
