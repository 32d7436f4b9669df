import { formatDuration } from "../../core/duration.ts";
import type { NotifyView } from "../../core/notify/rule.ts";
import { harmless } from "../present/width.ts";

/** Such as "ops on failure, overdue (1h)". */
export function describeNotify({ on, to, overdue = 0 }: NotifyView): string {
  const events = on.map((event) =>
    event === "overdue" ? `overdue (${formatDuration(overdue * 1_000)})` : event,
  );
  return harmless(to.length === 0 ? "nobody" : `${to.join(", ")} on ${events.join(", ")}`);
}
