import { type Backoff, backoffMs } from "../backoff.ts";
import type { NodeId } from "../ids.ts";
import { limits } from "../limits.ts";

/**
 * A circuit breaker for one task type on this node. It exists only while the type is failing on
 * some node. Times are monotonic milliseconds. See "Fencing" in docs/protocol.md.
 */
export interface Breaker {
  /** Quick failures in a row on this node. */
  readonly failures: number;
  readonly failedAt: number;
  /** The marks of the newest of those failures. */
  readonly marks: readonly string[];
  readonly isFenced: boolean;
  /** The number of waits so far while holding back, or while fenced. Each doubles the next. */
  readonly waits: number;
  /** The end of the current wait. */
  readonly until: number;
  /** Similar work has succeeded elsewhere since the failures here began. */
  readonly worksElsewhere: boolean;
  readonly peers: ReadonlyMap<NodeId, PeerRun>;
}

/** Another node's latest results in a row. At most one of the two is above zero. */
interface PeerRun {
  readonly failures: number;
  /** Counts only similar work, and only since the failures here began. */
  readonly successes: number;
}

/** Two attempts did similar work if they share a mark. The first mark is the most specific. */
export type BreakerInput =
  | { readonly kind: "failed-here"; readonly marks: readonly string[] }
  /** An attempt succeeded, or lasted long enough to show that the type can run here. */
  | { readonly kind: "ran-here" }
  | { readonly kind: "failed-elsewhere"; readonly node: NodeId }
  | {
      readonly kind: "succeeded-elsewhere";
      readonly node: NodeId;
      readonly marks: readonly string[];
    };

/** A later failure is more likely the task's fault, and does not drain a queue. */
export const quickMs = 10_000;

const holdFailures = 3;
/** With 30 % of a type's tasks failing on every node, about one in 100,000 then causes a fence. */
const fenceFailures = 8;
const fenceSuccesses = 5;

const holdMs = { first: 250, max: 60_000 };
/** Ever new commands that fail are more likely typos, and the next one may be right. */
const newWorkHoldMsMax = 4_000;
const fenceMs = { first: 30_000, max: 3_600_000 };

export const closedBreaker: Breaker = {
  failures: 0,
  failedAt: 0,
  marks: [],
  isFenced: false,
  waits: 0,
  until: 0,
  worksElsewhere: false,
  peers: new Map(),
};

/** Returns undefined if there is nothing left to remember. */
export function stepBreaker(
  before: Breaker,
  input: BreakerInput,
  now: number,
): Breaker | undefined {
  const after = step(before, input, now);
  const isFailing = after.failures > 0 || [...after.peers.values()].some((run) => run.failures > 0);
  return isFailing ? after : undefined;
}

function step(breaker: Breaker, input: BreakerInput, now: number): Breaker {
  switch (input.kind) {
    case "failed-here":
      return failedHere(breaker, input.marks, now);
    case "ran-here": {
      const failing = [...breaker.peers].filter(([, run]) => run.failures > 0);
      return { ...closedBreaker, peers: new Map(failing) };
    }
    case "failed-elsewhere": {
      const failures = (breaker.peers.get(input.node)?.failures ?? 0) + 1;
      const next = withRun(breaker, input.node, { failures, successes: 0 });
      const failsEverywhere = [...next.peers.keys()].every((node) => isFailingOn(next, node));
      if (!failsEverywhere || !next.worksElsewhere) return next;
      return { ...next, isFenced: false, worksElsewhere: false, waits: 0, until: now };
    }
    case "succeeded-elsewhere": {
      const isSimilar = input.marks.some((mark) => breaker.marks.includes(mark));
      const successes = (breaker.peers.get(input.node)?.successes ?? 0) + Number(isSimilar);
      const next = withRun(breaker, input.node, { failures: 0, successes });
      return isSimilar ? { ...next, worksElsewhere: true } : next;
    }
  }
}

/** Drops the node with the oldest result, because temporary nodes come and go without end. */
function withRun(breaker: Breaker, node: NodeId, run: PeerRun): Breaker {
  const others = [...breaker.peers].filter(([peer]) => peer !== node);
  return { ...breaker, peers: new Map(others.slice(1 - limits.membersMax)).set(node, run) };
}

function failedHere(before: Breaker, marks: readonly string[], now: number): Breaker {
  const breaker: Breaker = {
    ...before,
    failures: before.failures + 1,
    failedAt: now,
    marks: [...new Set([...marks, ...before.marks])].slice(0, limits.breakerMarksMax),
  };
  if (breaker.failures < holdFailures) return breaker;
  if (!breaker.isFenced && deservesFence(breaker))
    return withWait({ ...breaker, isFenced: true, waits: 0 }, fenceMs, now);
  // Attempts that were already running fail together, and count as one try.
  if (now < breaker.until) return breaker;
  if (breaker.isFenced) return withWait(breaker, fenceMs, now);
  const isNewWork = !before.marks.includes(marks[0] ?? "");
  return withWait(breaker, isNewWork ? { ...holdMs, max: newWorkHoldMsMax } : holdMs, now);
}

/** Successes are slow to come if tasks are long, so further failures can stand in for most. */
function deservesFence(breaker: Breaker): boolean {
  const { failures } = breaker;
  const successes = longestRun(breaker);
  return (
    failures >= fenceFailures &&
    successes > 0 &&
    failures + successes >= fenceFailures + fenceSuccesses
  );
}

function withWait(breaker: Breaker, backoff: Backoff, now: number): Breaker {
  return { ...breaker, waits: breaker.waits + 1, until: now + backoffMs(backoff, breaker.waits) };
}

function longestRun({ peers }: Breaker): number {
  return Math.max(0, ...[...peers.values()].map((run) => run.successes));
}

/** Whether the node takes the type's tasks one at a time, and only after `waitMsOf`. */
export function isTripped({ failures }: Breaker): boolean {
  return failures >= holdFailures;
}

/** Before a fence, each success elsewhere allows one more try at once, which settles the case. */
export function waitMsOf(breaker: Breaker, now: number): number {
  const mayTry = !breaker.isFenced && breaker.failures < holdFailures + longestRun(breaker);
  return mayTry ? 0 : Math.max(0, breaker.until - now);
}

/** Whether leaving tasks to that node would not help, because they fail there too. */
export function isFailingOn({ peers, worksElsewhere }: Breaker, node: NodeId): boolean {
  // A few failures of a flaky type elsewhere must not hand the queue to a broken node.
  return (peers.get(node)?.failures ?? 0) >= (worksElsewhere ? fenceFailures : holdFailures);
}

/** The state to announce. The first waits are too short to be worth gossip. */
export function announcedState(
  breaker: Breaker,
  now: number,
): "holding" | "fenced" | "trial" | undefined {
  const isWaiting = waitMsOf(breaker, now) > 0;
  if (breaker.isFenced) return isWaiting ? "fenced" : "trial";
  return isWaiting && breaker.waits > 2 ? "holding" : undefined;
}
