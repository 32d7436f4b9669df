// Jobs that `schedule import` has taken from cron or anacron.

import type { TaskTemplate } from "./schedule.ts";

/** The label that marks an imported job. Its value is the base name of the file. */
export const originLabel = "crontab";

/** The command that the import wrapped; undefined for any other task. */
export function importedCommand({
  labels,
  environment,
}: Pick<TaskTemplate, "labels" | "environment">): string | undefined {
  if (labels?.[originLabel] === undefined) return undefined;
  const wrapped = environment["DEFAULT_COMMAND"] ?? "";
  const [, quoted] = /"\$SHELL" -c '((?:[^']|'\\'')*)'/.exec(wrapped) ?? [];
  return quoted?.replaceAll(String.raw`'\''`, "'").replace(/^trap wait EXIT; /, "");
}

/** anacron's `START_HOURS_RANGE`. The end is exclusive. Undefined if it is not a range. */
export function parseHours(text = "0-24"): { from: number; to: number } | undefined {
  const [from = NaN, to = NaN] = /^\s*(\d\d?)-(\d\d?)\s*$/.exec(text)?.slice(1).map(Number) ?? [];
  return from < Math.min(to, 24) ? { from, to: Math.min(to, 24) } : undefined;
}
