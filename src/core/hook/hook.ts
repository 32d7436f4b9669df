// Incoming webhooks. @see docs/webhooks.md

import type { Hook } from "../task-type/hook-table.ts";

/** The upload that holds a delivery's body. */
export const payloadPath = "payload";

export interface HookRequest {
  /** The names are in lower case. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly body: Uint8Array;
}

/** A `rejected` delivery could not be verified. A `failed` one was, but has no task. */
export const outcomes = ["started", "held", "duplicate", "ignored", "failed", "rejected"] as const;

export interface DeliveryResult {
  readonly outcome: (typeof outcomes)[number];
  readonly task: string | null;
  readonly reason: string | null;
}

export interface Delivery extends DeliveryResult {
  readonly hook: string;
  /** RFC 3339. */
  readonly at: string;
  readonly node: string;
  /** Equal for the deliveries of one event. Absent if it was rejected, or its node is older. */
  readonly event?: string;
}

/** Whether `other` is a delivery of the same event that has made up for a failed one. */
export function makesUpFor(other: Delivery, { outcome, event }: Delivery): boolean {
  if (outcome !== "failed" || other.outcome === "failed") return false;
  return event !== undefined && other.event === event;
}

export interface HookView extends Pick<Hook, "name" | "verify" | "secret"> {
  readonly type: string;
  /** Why it refuses every delivery. */
  readonly problem: string | null;
  /** Newest first. */
  readonly deliveries: readonly Delivery[];
  /** The nodes whose deliveries are missing. */
  readonly unanswered: readonly string[];
}

/** The `submittedBy` and the owner of a hook's tasks. No token's name has a space. */
export function hookSubmitter(name: string): string {
  return `hook ${name}`;
}

export function unappliedHooks(file: string): string {
  return `a node's own file serves no hooks: the [[hook]] tables in ${file} take effect only through \`blanket apply\` or \`blanket node --apply\`.`;
}

export function describeUnanswered(nodes: readonly string[]): string {
  return `${nodes.join(", ")} did not answer, so deliveries may be missing`;
}

export function describeUnavailable(name: string, problem: string): string {
  return `the hook ${name} refuses deliveries: ${problem}`;
}
