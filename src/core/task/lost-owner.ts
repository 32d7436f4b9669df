import { formatDuration } from "../duration.ts";
import type { OnLost } from "./spec.ts";

/** How long a node is away before what runs there is taken for lost, where the task allows it. */
export const ownerAwayMs = 30_000;

/** The reason of a task that is held no longer because somebody said so. */
export const givenUpReason = "given up by an operator";

/** What is known here of a claimed task whose node is away. */
export interface LostOwner {
  /** The node's name. */
  readonly node: string;
  readonly awayMs: number;
  readonly onLost: OnLost;
  /** A cancel was decided. */
  readonly stop: boolean;
}

/** That the node is away, and what becomes of the task, as a phrase. */
export function whyOwnerAway({ node, awayMs, onLost, stop }: LostOwner): string {
  const away = `${node} is away since ${formatDuration(awayMs)}`;
  const when = awayMs < ownerAwayMs ? `after ${formatDuration(ownerAwayMs)}` : "in a moment";
  switch (onLost) {
    case "hold":
      return stop
        ? `${away}; the task is stopped when ${node} is back`
        : `${away}; a second start is not safe`;
    case "rerun":
      return stop
        ? `${away}; unless it comes back, the task counts as stopped ${when}`
        : `${away}; unless it comes back, the task runs again ${when}`;
    case "skip":
      return `${away}; unless it comes back, the task is skipped ${when}`;
  }
}

/** That its node has lost attempt `n`, and what the task waits for, as a phrase. */
export function whyLeased(n: number, stop: boolean): string {
  const then = stop ? "counts as stopped" : "runs again";
  return `attempt ${n} was lost; the task ${then} once its lease is over`;
}
