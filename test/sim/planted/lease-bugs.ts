import type { Bugs } from "./bug.ts";

/** Flaws that make two attempts of one task overlap. */
export const leaseBugs: Bugs = {
  "lease-forgotten": {
    story: "restarted-voter",
    what: "a restarted voter does not wait for the leases that it granted (F31)",
    changes: [
      {
        file: "src/engine/consensus/leases.ts",
        text: "Math.max(state.startedAt, grantedAt, state.grantedAt.get(id) ?? 0)",
        fault: "Math.max(grantedAt, state.grantedAt.get(id) ?? 0)",
      },
    ],
  },
  "lease-uninherited": {
    story: "new-voters",
    what: "a new voter does not wait for the leases that the old voters granted (F31)",
    changes: [
      {
        file: "src/engine/consensus/votes.ts",
        text: "if (epoch > 0 && cached === undefined) state.deps.leases.tookOver(id);",
        fault: "",
      },
    ],
  },
  "lease-with-grace": {
    story: "lost-owner",
    what: "an attempt whose lease has expired gets a grace period before the kill (F32)",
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
    what: "a voter renews a lease after it has allowed the next attempt (F33)",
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
    what: "a node runs the task although no quorum granted its lease (F40)",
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
    what: "a voter honours a lease only while the claim is its last accepted value (F41)",
    changes: [
      {
        file: "src/core/register/acceptor.ts",
        text: "lostAttempt !== undefined && context.leaseMayBeActive(",
        fault: `state.accepted?.phase === "CLAIMED" && state.accepted.n === lostAttempt &&
    context.leaseMayBeActive(`,
      },
    ],
  },
};
