import type { NodeId } from "../ids.ts";
import type { TaskRecord } from "../record/record.ts";
import { carried, type Outcome } from "../register/value.ts";
import { givenUpReason } from "../task/lost-owner.ts";

/** What a node knows about the member of one rank. `attempt` is its latest one, or 0. */
export type Seat =
  | { readonly kind: "open"; readonly attempt: number }
  | ClaimedSeat
  | { readonly kind: "ended"; readonly node?: NodeId; readonly outcome: Outcome };

export interface ClaimedSeat {
  readonly kind: "claimed";
  readonly attempt: number;
  readonly node: NodeId;
  /** Its directory is prepared, and it waits at the barrier. */
  readonly isReady: boolean;
  /** How long its node has been unreachable; undefined if it is alive. */
  readonly awayMs: number | undefined;
}

export interface Owners {
  awayMs(node: NodeId): number | undefined;
  bootOf(node: NodeId): number;
}

/** A member that this node has not seen yet is open. */
export function seatOf(record: TaskRecord | undefined, owners: Owners): Seat {
  if (record === undefined) return { kind: "open", attempt: 0 };
  if (record.forced) {
    return { kind: "ended", outcome: { kind: "stopped", at: 0, reason: givenUpReason } };
  }
  const decided = record.decided.value;
  const value = carried(decided);
  const attempt = value.n;
  if (value.phase === "OPEN") return { kind: "open", attempt };
  if (value.phase === "CLOSED") {
    const own = value.why === "cancelled" ? undefined : (record.late[attempt] ?? value.outcome);
    const outcome = own ?? { kind: "stopped", at: 0 };
    return { kind: "ended", outcome, ...(value.owner && { node: value.owner }) };
  }
  const { owner: node, stop } = value;
  const { ready } = record;
  // A daemon that has restarted since is about to release the attempt.
  const isReady = !stop && ready?.attempt === attempt && ready.boot >= owners.bootOf(node);
  return { kind: "claimed", attempt, node, isReady, awayMs: owners.awayMs(node) };
}

/** The nodes of the claims that have not been refused, by rank. */
export function holdersOf(
  seats: readonly Seat[],
  refused: readonly number[],
): readonly (NodeId | undefined)[] {
  return seats.map((seat, rank) =>
    seat.kind === "claimed" && seat.attempt > (refused[rank] ?? 0) ? seat.node : undefined,
  );
}
