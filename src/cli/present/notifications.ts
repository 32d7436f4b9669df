import { formatDuration } from "../../core/duration.ts";
import type { ScheduleView } from "../../core/schedule/view.ts";
import type { NotifyView } from "../../core/spec/notify-rule.ts";
import type { NotificationView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { fileUnreadText } from "../../present/timeout.ts";

/** Such as "ops on failure, overdue (1h)". */
export function describeNotify({ on, to, overdue = 0, afterFailures }: NotifyView): string {
  const terms: Partial<Record<string, string>> = {
    overdue: ` (${formatDuration(overdue * 1_000)})`,
    ...(afterFailures && { failure: ` (from ${afterFailures} in a row)` }),
  };
  const events = on.map((event) => event + (terms[event] ?? ""));
  return harmless(to.length === 0 ? "nobody" : `${to.join(", ")} on ${events.join(", ")}`);
}

/** Such as "failure to ops: delivered by rabbit at 2027-01-05T10:00:00.000Z". */
export function describeNotification(message: NotificationView): string {
  const { event, channel, account, state, node, at, error, pausedUntil, summary } = message;
  const next = pausedUntil === undefined ? "will retry" : `paused until ${pausedUntil}`;
  const how = summary === null ? "" : " in a summary";
  const details = {
    pending: error === null ? "pending" : `pending, ${next}: ${error}`,
    failed: `given up at ${at}: ${error}`,
    delivered: `delivered${how} by ${node} at ${at}${error === null ? "" : `, but ${error}`}`,
    withheld: `not sent, because ${error}`,
  };
  return harmless(`${event} to ${channel}${account ? ` for ${account}` : ""}: ${details[state]}`);
}

/** The channels that a schedule alerts. */
export function describeAlerts({ alerts, isFileUnread, task }: ScheduleView): string {
  if (isFileUnread && !task.notify) return fileUnreadText;
  if (alerts === null) return "nobody";
  return describeNotify(alerts) + (alerts.isDefault ? " (by default)" : "");
}
