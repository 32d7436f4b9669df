// The setting `timeout_max`. @see docs/sharing.md#limit-run-times
//
// A task stores its limit beside its timeout, because most timeouts are read from the type only
// when an attempt starts. Members and cleanups inherit the limit, so it holds at any depth.

import { formatDuration } from "../duration.ts";
import { BlanketError } from "../errors.ts";
import { timeoutMaxFeature } from "../features.ts";
import { passesOnTimeoutMax } from "../older-data/uninherited-limits.ts";
import { requiring, type TaskSpec } from "./spec.ts";

type Limited = Pick<TaskSpec, "timeoutMsMax" | "preemptible">;

/** The longest that an attempt may run. Undefined if the task has no limit. */
export function timeoutMaxOn({ timeoutMsMax, preemptible }: Limited): number | undefined {
  return preemptible ? undefined : timeoutMsMax;
}

/** The timeout in effect, if the task or its type has `timeoutMs`. In both, 0 is none. */
export function boundedTimeout(spec: Limited, timeoutMs: number): number {
  const limitMs = timeoutMaxOn(spec);
  return limitMs === undefined ? timeoutMs : Math.min(timeoutMs || limitMs, limitMs);
}

export function withTimeoutMax(spec: TaskSpec, timeoutMsMax: number | undefined): TaskSpec {
  if (timeoutMsMax === undefined && spec.timeoutMsMax === undefined) return spec;
  const { timeoutMsMax: _before, ...rest } = spec;
  if (timeoutMsMax === undefined) return rest;
  return requiring({ ...rest, timeoutMsMax }, timeoutMaxFeature);
}

/** For a member or a cleanup. */
export function withTimeoutMaxOf(parent: TaskSpec, child: TaskSpec): TaskSpec {
  return passesOnTimeoutMax(parent) ? withTimeoutMax(child, parent.timeoutMsMax) : child;
}

/** The limit of a task after an admin has given it this timeout. */
export function extendedTo(limitMs: number, timeoutMs: number): number | undefined {
  return timeoutMs === 0 ? undefined : Math.max(limitMs, timeoutMs);
}

interface Wording {
  readonly subject?: string;
  /** The kind of task, if it cannot be preemptible. */
  readonly obstacle?: string | undefined;
}

/** Refuses a timeout that the limit would lower. @throws SCOPE_EXCEEDED */
export function assertTimeoutAllowed(
  spec: Limited,
  timeoutMs: number,
  { subject = "the task", obstacle }: Wording,
): void {
  const limitMs = boundedTimeout(spec, timeoutMs);
  if (limitMs === timeoutMs) return;
  const asked = timeoutMs === 0 ? "no timeout" : `a timeout of ${formatDuration(timeoutMs)}`;
  const advice =
    obstacle === undefined
      ? "use a shorter timeout, pass --preemptible, or ask an admin to extend it"
      : `use a shorter timeout or ask an admin, because ${obstacle} cannot use --preemptible`;
  throw new BlanketError(
    "SCOPE_EXCEEDED",
    `${subject} would have ${asked}, but timeout_max allows ${formatDuration(limitMs)}; ${advice}.`,
    { field: "timeout", timeoutMax: limitMs / 1_000 },
  );
}

/** The reason of an attempt that timed out, if its timeout was the limit. */
export function limitReached(spec: Limited, timeoutMs: number): string | undefined {
  const ranMs = boundedTimeout(spec, timeoutMs);
  if (ranMs !== timeoutMaxOn(spec)) return undefined;
  return `it reached its timeout_max of ${formatDuration(ranMs)}`;
}

/** The setting in a cluster, as the node's status has it. */
export interface TimeoutMaxStatus {
  /** The lowest value of the nodes that are up or restarting, which is the one that applies. */
  readonly seconds: number;
  /** Those with a higher value, or none. */
  readonly differing: readonly string[];
  /** The members that last ran a release which is too old for this cluster. */
  readonly older: readonly string[];
}
