import { supports } from "../features.ts";
import type { NodeId, TaskId } from "../ids.ts";
import { traitsOf } from "../record/kind.ts";
import { type TaskRecord, hasBegun } from "../record/record.ts";
import { unended } from "../spec/dependency.ts";
import { isGroup } from "../spec/kinds.ts";
import type { TaskSpec } from "../spec/spec.ts";
import { type Clocks, claimableInMs } from "./claimable-at.ts";
import { expiryOf } from "./expiry.ts";
import { permitRule } from "./permit-rule.ts";
import type { Restraint } from "./restraint.ts";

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
  /** A task that it depends on has not ended. */
  | { readonly kind: "blocked" }
  /** The cleanup of its last attempt has not ended. */
  | { readonly kind: "cleanup"; readonly id: TaskId }
  /** It is a cleanup, and for now is left to the node that ran the failed attempt. */
  | { readonly kind: "cleanup-elsewhere"; readonly node: NodeId }
  /** Its group does not let it start. */
  | { readonly kind: "restrained"; readonly why: Restraint }
  | { readonly kind: "type-paused" }
  /** Its pool has not granted it a permit for its next attempt. Nothing else blocks it. */
  | { readonly kind: "no-permit" }
  /** It is a group, so its voters start it and no worker does. */
  | { readonly kind: "group" }
  /** Its start time or its retry delay has not passed, or it is outside its hours. */
  | { readonly kind: "delayed"; readonly waitMs: number }
  /** It requires a feature that this node lacks. Another node may run it. */
  | { readonly kind: "unsupported" };

/** What a node knows about a task besides its record. */
export interface StartFacts extends Clocks {
  readonly heldReason?: string | undefined;
  readonly isRecovering?: boolean;
  /** Set if a cleanup holds the task back. */
  readonly cleanup?: StartBlocker | undefined;
  readonly restraint?: Restraint | undefined;
  /** It is a member of a gang that may claim no node now. */
  readonly awaitsGang?: boolean;
  /** How long until the hours in which it may start. */
  readonly hoursInMs?: number | undefined;
  readonly isTypePaused?: boolean;
  readonly hasPermit?: boolean;
  /** It is a group, and none of its members has been claimed yet. */
  readonly isIdle?: boolean;
  /** The features that this node supports. */
  readonly features?: readonly string[];
}

type StartRecord = Pick<TaskRecord, "decided" | "seq" | "forced">;

/**
 * The one place that decides whether a task may start. Both claim paths and the displayed state use
 * it, so a new condition for starting needs only a new case here.
 */
export function startBlocker(record: StartRecord, facts: StartFacts): StartBlocker | undefined {
  const { value } = record.decided;
  if (value.phase !== "OPEN" || record.forced || !traitsOf(record).isDispatched) {
    return { kind: "not-open" };
  }
  const isExpired = (expiryOf(record) ?? Infinity) <= facts.now;
  if (value.paused && (!isExpired || value.restored)) return { kind: "paused" };
  if (facts.heldReason !== undefined) return { kind: "held", reason: facts.heldReason };
  if (facts.isRecovering === true) return { kind: "recovering" };
  if (isExpired) return { kind: "expired" };
  return facts.cleanup ?? waitingFor(record, facts);
}

function waitingFor(record: StartRecord, facts: StartFacts): StartBlocker | undefined {
  const { spec } = record.decided;
  if (spec.after !== undefined && unended(spec).length > 0) return { kind: "blocked" };
  const isUnderWay = hasBegun(record.decided);
  const waitMs = isUnderWay ? 0 : Math.max(claimableInMs(record, facts), facts.hoursInMs ?? 0);
  if (waitMs > 0) return { kind: "delayed", waitMs };
  if (facts.restraint !== undefined) return { kind: "restrained", why: facts.restraint };
  if (facts.isTypePaused === true) return { kind: "type-paused" };
  if (facts.awaitsGang === true) return { kind: "restrained", why: "gang" };
  if (!supports(spec, facts.features)) return { kind: "unsupported" };
  return lastBlocker(spec, isUnderWay, facts);
}

function lastBlocker(
  spec: TaskSpec,
  isUnderWay: boolean,
  facts: StartFacts,
): StartBlocker | undefined {
  if (!isUnderWay && permitRule(spec) && facts.hasPermit !== true) return { kind: "no-permit" };
  return isGroup(spec) ? { kind: "group" } : undefined;
}

export function awaitsGang(blocker: StartBlocker): boolean {
  return blocker.kind === "restrained" && blocker.why === "gang";
}

/** The blockers that end with a change to the task, or to the record that blocks it. */
const passiveKinds = [
  "paused",
  "blocked",
  "restrained",
  "type-paused",
  "group",
  "unsupported",
] as const;

export function endsWithChange(
  blocker: StartBlocker,
): blocker is Extract<StartBlocker, { kind: (typeof passiveKinds)[number] }> {
  return passiveKinds.some((kind) => kind === blocker.kind);
}
