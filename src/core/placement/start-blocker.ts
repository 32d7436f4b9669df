import { supports } from "../features.ts";
import { type Clocks, claimableInMs } from "../task/claimable-at.ts";
import { traitsOf } from "../task/kind.ts";
import type { TaskRecord } from "../task/record.ts";

/** Why this node must not claim a task now. Free workers, tags and types are checked elsewhere. */
export type StartBlocker =
  /** It is claimed, closed or given up, or it is not a task. */
  | { readonly kind: "not-open" }
  | { readonly kind: "paused" }
  /** Nothing can be decided about it, usually for lack of a quorum. */
  | { readonly kind: "held"; readonly reason: string }
  /** This node may already have started an attempt that the record does not show. */
  | { readonly kind: "recovering" }
  | { readonly kind: "expired" }
  /** Its start time or its retry delay has not passed. */
  | { readonly kind: "delayed"; readonly waitMs: number }
  /** It requires a feature that this node lacks. Another node may run it. */
  | { readonly kind: "unsupported" };

/** What a node knows about a task besides its record. */
export interface StartFacts extends Clocks {
  readonly heldReason?: string | undefined;
  readonly isRecovering?: boolean;
  /** The features that this node supports. */
  readonly features?: readonly string[];
}

type StartRecord = Pick<TaskRecord, "decided" | "seq" | "forced">;

/**
 * The one place that decides whether a task may start. Both claim paths and the displayed state use
 * it, so a new condition for starting needs only a new case here.
 */
export function startBlocker(record: StartRecord, facts: StartFacts): StartBlocker | undefined {
  const { value, spec } = record.decided;
  if (value.phase !== "OPEN" || record.forced || !traitsOf(record).isDispatched) {
    return { kind: "not-open" };
  }
  const isExpired = spec.expires !== undefined && spec.expires <= facts.now;
  if (value.paused && !isExpired) return { kind: "paused" };
  if (facts.heldReason !== undefined) return { kind: "held", reason: facts.heldReason };
  if (facts.isRecovering === true) return { kind: "recovering" };
  if (isExpired) return { kind: "expired" };
  const waitMs = claimableInMs(record, facts);
  if (waitMs > 0) return { kind: "delayed", waitMs };
  return supports(spec, facts.features) ? undefined : { kind: "unsupported" };
}
