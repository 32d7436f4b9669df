import { rfc3339 } from "../rfc3339.ts";

/**
 * - `holding`: the type keeps failing here, and the node waits to see how it fares elsewhere
 * - `fenced`: it succeeds elsewhere, so the node leaves it to the others
 * - `trial`: the fence has expired, and the node takes one task to test the type
 */
export const fenceStates = ["holding", "fenced", "trial"] as const;

/** A task type that a node avoids, as the node gossips it. */
export interface Fence {
  readonly type: string;
  /** One of `fenceStates`, unless it comes from a later version. */
  readonly state: string;
  /** Quick failures in a row. */
  readonly failures: number;
  /** When the node takes its next task of the type, in Unix milliseconds on its own clock. */
  readonly until: number;
}

export interface FenceView {
  readonly type: string;
  readonly state: (typeof fenceStates)[number];
  readonly failures: number;
  /** RFC 3339. */
  readonly until: string;
}

/** The slots of a node with `slots = "auto"`. */
export interface AutoSlots {
  readonly min: number;
  readonly max: number;
  readonly current: number;
  /** Why `current` is below `max`; empty if it is not. */
  readonly reason: string;
}

export function toFenceView({ type, state, failures, until }: Fence): FenceView {
  const known = fenceStates.find((each) => each === state) ?? "fenced";
  return { type, state: known, failures, until: rfc3339(until) };
}

/** The fence that keeps a node from taking tasks of this type now, if any. */
export function fenceInForce<F extends Fence | FenceView>(
  fences: readonly F[] | undefined,
  type: string,
): F | undefined {
  return fences?.find((fence) => fence.type === type && fence.state !== "trial");
}

/** A phrase that follows the node's name. */
export function describeFence({ type, state, failures, until }: FenceView): string {
  const cause = `after ${failures} quick failures in a row`;
  const next = `next try at ${until.replace(/\.\d+Z$/, "Z")}`;
  switch (state) {
    case "holding":
      return `is holding back from ${type} ${cause}; ${next}`;
    case "fenced":
      return `is fenced off from ${type} ${cause}, while it succeeds elsewhere; ${next}`;
    case "trial":
      return `will test ${type} with one task, ${cause}`;
  }
}

export function withheldSlots(slots: AutoSlots | undefined): number {
  return slots === undefined ? 0 : slots.max - slots.current;
}

/** A phrase that follows the node's name; undefined if the node offers all its slots. */
export function describeLowered(slots: AutoSlots | undefined): string | undefined {
  if (slots === undefined || slots.current >= slots.max) return undefined;
  return `has lowered its slots from ${slots.max} to ${slots.current}: ${slots.reason}`;
}

/** A task or a group, with the space that its files take on one node. */
export interface LargeResult {
  readonly id: string;
  readonly name?: string;
  readonly bytes: number;
}

/** A node's disk is low, or will be short within a week. */
export interface DiskWarning {
  /** The results of the last 7 days that do not expire within as many. */
  readonly recentBytes: number;
  /** Largest first. */
  readonly largest: readonly LargeResult[];
}

/** The fields of a node's view. They are absent while all is well. */
export function diskFacts(node: {
  readonly isShortOfSpace?: boolean;
  readonly diskWarning?: DiskWarning | null;
}): { readonly isShortOfSpace?: true; readonly diskWarning?: DiskWarning } {
  const { isShortOfSpace, diskWarning } = node;
  return { ...(isShortOfSpace && { isShortOfSpace }), ...(diskWarning && { diskWarning }) };
}
