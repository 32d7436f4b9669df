import { formatDuration } from "../duration.ts";
import type { Outcome } from "../register/value.ts";
import type { OnLost } from "../spec/user-fields.ts";

/** How long a node must be unreachable before its attempts count as lost, if `onLost` allows it. */
export const ownerAwayMs = 30_000;

export const givenUpReason = "given up by an operator";

/** The outcome of a HELD task that an operator gave up. */
export function givenUp(at: number): Outcome {
  return { kind: "lost", at, reason: givenUpReason, cause: "given-up" };
}

/** The local view of a claimed task whose owner is unreachable. */
export interface LostOwner {
  /** The node's name. */
  readonly node: string;
  readonly awayMs: number;
  readonly onLost: OnLost;
  /** A cancellation has been decided. */
  readonly stop: boolean;
}

/** A phrase that says how long the owner has been unreachable and what happens to the task. */
export function whyOwnerAway({ node, awayMs, onLost, stop }: LostOwner): string {
  const away = `${node} has been unreachable for ${formatDuration(awayMs)}`;
  const when = awayMs < ownerAwayMs ? `after ${formatDuration(ownerAwayMs)}` : "in a moment";
  switch (onLost) {
    case "hold":
      return stop
        ? `${away}; the task will be stopped when ${node} is back`
        : `${away}; a second start is not safe`;
    case "rerun":
      return stop
        ? `${away}; unless it comes back, the task counts as stopped ${when}`
        : `${away}; unless it comes back, the task runs again ${when}`;
    case "skip":
      return `${away}; unless it comes back, the task is skipped ${when}`;
  }
}

export function whyOwnerRemoved(node: string): string {
  return `${node} was removed while it had the task`;
}

/** A phrase that says that attempt `n` was lost and the task is waiting for its lease to expire. */
export function whyLeased(n: number, stop: boolean): string {
  const then = stop ? "counts as stopped" : "runs again";
  return `attempt ${n} was lost; the task ${then} once its lease expires`;
}
