// How one try of a gang follows from the states of its members. @see docs/protocol.md#gangs

import type { NodeId } from "../ids.ts";
import { limits } from "../limits.ts";
import type { Outcome } from "../register/value.ts";
import type { GangTry, Placement } from "../spec/gang-try.ts";
import type { TaskSpec } from "../spec/spec.ts";
import { outcomeCause } from "../task/cause-of.ts";
import { ownerAwayMs } from "../task/lost-owner.ts";
import { commandAfter } from "../task/retry.ts";
import type { Standing } from "./lineup.ts";
import { type ClaimedSeat, holdersOf, type Seat } from "./seat.ts";

export interface GangFacts {
  /** By rank. */
  readonly seats: readonly Seat[];
  /** Undefined if the gang may not start now, for example because it is paused. */
  readonly standing: Standing | undefined;
  /** Some of its members have been claimed for a while, and no node claims the others. */
  readonly isStalled: boolean;
  readonly policy: Pick<TaskSpec, "retry" | "onLost">;
  /** Cluster time, in Unix milliseconds. */
  readonly now: number;
  /** Uniform in [0, 1), for retry jitter. */
  readonly random01: number;
  nameOf(node: NodeId): string;
  hostsOf(nodes: readonly NodeId[]): readonly string[];
}

interface Failure {
  readonly node?: NodeId | undefined;
  readonly outcome: Outcome;
}

/** Decides to stop, to refuse claims, or to go. Returns `gang` if there is nothing to decide. */
export function advanceTry(gang: GangTry, facts: GangFacts): GangTry {
  if (gang.stop !== undefined) return gang;
  for (const [rank, seat] of facts.seats.entries()) {
    const failure = failureOf(seat, gang.go?.[rank], facts);
    if (failure !== undefined) return stopped(gang, rank, failure, facts);
  }
  return gang.go === undefined ? assemble(gang, facts) : gang;
}

function assemble(gang: GangTry, facts: GangFacts): GangTry {
  const { seats, standing, isStalled, hostsOf } = facts;
  const allowed = standing?.kind === "assembling" && !isStalled ? standing.nodes : [];
  const holders = holdersOf(seats, gang.refused);
  const isMisplaced = (node: NodeId | undefined, rank: number): boolean =>
    node !== undefined && (!allowed.includes(node) || holders.indexOf(node) !== rank);
  if (holders.some(isMisplaced)) {
    const refused = seats.map((seat, rank) =>
      seat.kind === "claimed" && isMisplaced(holders[rank], rank)
        ? seat.attempt
        : (gang.refused[rank] ?? 0),
    );
    return { ...gang, refused };
  }
  const ready = seats.filter(
    (seat, rank): seat is ClaimedSeat =>
      seat.kind === "claimed" && seat.isReady && holders[rank] !== undefined,
  );
  if (ready.length < seats.length) return gang;
  const hosts = hostsOf(ready.map(({ node }) => node));
  const go = ready.map(({ node, attempt }, rank) => ({ node, attempt, host: hosts[rank] ?? "" }));
  return { ...gang, go };
}

/** `placement` is set after "go". A seat with an earlier attempt than that is an outdated copy. */
function failureOf(
  seat: Seat,
  placement: Placement | undefined,
  { policy, now: at }: GangFacts,
): Failure | undefined {
  if (seat.kind === "ended") return placement && seat.outcome.kind === "success" ? undefined : seat;
  if (placement === undefined || seat.attempt < placement.attempt) return undefined;
  const { node } = placement;
  if (seat.kind === "claimed" && seat.attempt === placement.attempt) {
    const reason = "its node is unreachable, so it may still be running";
    const outcome = { kind: "lost", at, reason } as const;
    return isGone(seat) ? { node, outcome } : undefined;
  }
  // Only `rerun` reopens a member that has started.
  if (policy.onLost === "rerun") return { node, outcome: { kind: "lost", at } };
  return { node, outcome: { kind: "error", at, reason: "its node gave it up before it started" } };
}

/** A daemon that restarts within this time finds its member still running. */
function isGone({ awayMs = 0 }: ClaimedSeat): boolean {
  return awayMs >= ownerAwayMs;
}

function stopped(gang: GangTry, rank: number, failure: Failure, facts: GangFacts): GangTry {
  const { node, outcome } = failure;
  const { policy, now, random01, nameOf } = facts;
  const where = node === undefined ? "" : ` on ${nameOf(node)}`;
  const reason = `rank ${rank}${where} ${describeEnd(outcome)}`.slice(
    0,
    limits.messageLineCharactersMax,
  );
  // A reboot loses even an attempt that waited at the barrier, but nothing has run.
  if (gang.go === undefined && outcome.kind === "lost") {
    return { ...gang, stop: { reason, againAt: now } };
  }
  const ended = { ...policy, n: gang.number, endedBefore: gang.failures, outcome, stop: false };
  const next = commandAfter(ended, now, random01);
  const again = next.kind === "retry" && { againAt: next.notBefore ?? now };
  const cause = outcomeCause(outcome);
  const stop = { reason, ...(cause === "out-of-memory" && { cause }), ...again };
  return { ...gang, failures: gang.failures + 1, stop };
}

const endVerbs = {
  success: "did not run",
  error: "failed",
  timedout: "timed out",
  stopped: "was cancelled",
  lost: "was lost",
} as const;

function describeEnd({ kind, exitCode, signal, reason }: Outcome): string {
  const verb = endVerbs[kind];
  if (reason !== undefined) return `${verb} (${reason.replace(/\.$/, "")})`;
  if (kind !== "error") return verb;
  return signal === undefined ? `exited with code ${exitCode}` : `was killed by ${signal}`;
}

/**
 * Whether a try that was stopped waits only for members on lost nodes. With `hold`, nothing ends
 * those until their nodes return, so the gang fails without them.
 */
export function isStranded(gang: GangTry, { seats, policy }: GangFacts): boolean {
  if (gang.go === undefined || gang.stop === undefined || policy.onLost !== "hold") return false;
  return seats.every((seat) => seat.kind === "ended" || (seat.kind === "claimed" && isGone(seat)));
}
