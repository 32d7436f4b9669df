import type { KeptView } from "../core/task/task-view.ts";

/** Completes "kept …". `dateText` formats an RFC 3339 time. */
export function keptUntilText(
  { rule, until, isArchived }: KeptView,
  now: number,
  dateText: (at: string) => string = (at) => at,
): string {
  const fate = isArchived ? "archived" : "deleted";
  const limit = "its schedule has too many newer runs";
  if (rule === "removal") return "until it is removed";
  if (rule === "last-runs") return `while it is one of its schedule's last runs, then ${fate}`;
  if (until === null) return `until ${limit}, then ${fate}`;
  if (Date.parse(until) < now) return `until no task or message needs it, then ${fate}`;
  const sooner = rule === "run-limit" ? `; sooner if ${limit}` : "";
  return `until ${dateText(until)}, then ${fate}${sooner}`;
}
