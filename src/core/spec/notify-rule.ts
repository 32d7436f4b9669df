import { alertsFeature } from "../features.ts";

/** @see docs/notifications-reference.md#events */
export const notifyEvents = [
  "success",
  "failure",
  "recovery",
  "lost",
  "missed",
  "overdue",
  "approval",
  "output",
] as const;
export type NotifyEvent = (typeof notifyEvents)[number];

export const defaultEvents: readonly NotifyEvent[] = ["failure", "recovery", "lost", "missed"];

/** `approval` goes with the default events without being one, because keyed tasks store those. */
export function reportsApprovals({ on }: NotifyRule): boolean {
  return on.includes("approval") || defaultEvents.every((event) => on.includes(event));
}

/** Which events of a task are sent to which channels. */
export type NotifyRule = {
  /** Strings, because a later version may add events. */
  readonly on: readonly string[];
  /** Channel names. Empty only in a submission, where it turns off the type's rule. */
  readonly to: readonly string[];
  /** Set if and only if `on` has `overdue`. */
  readonly overdueMs?: number;
  /** `failure` is sent only from this many failures in a row. Absent if it is 1. */
  readonly afterFailures?: number;
};

/** The features that a rule requires in addition to `notify`. */
export function featuresOfRule(rule: NotifyRule | undefined): readonly string[] {
  return rule?.afterFailures !== undefined || rule?.on.includes("output") ? [alertsFeature] : [];
}

/** A rule as the REST API takes and returns it. */
export interface NotifyView extends Omit<NotifyRule, "overdueMs"> {
  /** In seconds. */
  readonly overdue?: number;
}

export function toNotifyView({ overdueMs, ...rule }: NotifyRule): NotifyView {
  return { ...rule, ...(overdueMs === undefined ? {} : { overdue: overdueMs / 1_000 }) };
}

export function isChannelName(name: string): boolean {
  return /^[A-Za-z0-9][\w-]{0,63}$/.test(name);
}

export function describeBadChannelName(name: string): string {
  if (/^[^:/]+@[^:/]+$/.test(name))
    return "a mail address is not a channel name; name a mail channel from `blanket notify ls`. With accounts, a channel that has to = [\"{owner}@DOMAIN\"] in a node's config writes to each task's owner.";
  const shown = /[:/@]/.test(name) ? "an address" : JSON.stringify(name.slice(0, 80));
  return `${shown} is not a channel name; use the NAME of a [channels.NAME] table in a node's config: up to 64 letters, digits, _ and -.`;
}
