// Jobs that `schedule import` has taken from cron or anacron.

import { withoutTrap } from "../older-data/trapped-command.ts";
import type { TaskTemplate } from "../spec/schedule-definition.ts";
import { type CronJob, unwrapJob } from "./cron-wrapper.ts";

/** The label that marks an imported job. Its value is the base name of the file. */
export const originLabel = "crontab";

/** The label that tells the sources apart. A job may lack it, as one from a pipe does. */
export const sourceLabel = "crontab-source";

/** The labels in which an import leaves notes for the next one. */
export const noteLabels = {
  /** The stem of the job's line at the last import. Its name has that of the first import. */
  line: "crontab-line",
  parts: "crontab-parts",
  /** The source's `--notify` and `--notify-on`, as `CHANNELS:EVENTS`. */
  notify: "crontab-notify",
  /** `anywhere` or `pinned`, and the zone of lines without `CRON_TZ`. */
  settings: "crontab-settings",
  /** The node for which the job was imported. An edit may have pinned it to another. */
  node: "crontab-node",
} as const;

type Labels = Readonly<Record<string, string>>;

/** The labels that people see, and that a file or a copy gets. */
export function shownLabels(labels: Labels = {}): Labels {
  const hidden: readonly string[] = Object.values(noteLabels);
  return Object.fromEntries(Object.entries(labels).filter(([name]) => !hidden.includes(name)));
}

/** An imported job's command, without an intact wrapper; undefined for any other task. */
export function importedCommand({
  labels,
  environment,
}: Pick<TaskTemplate, "labels" | "environment">): string | undefined {
  if (labels?.[originLabel] === undefined) return undefined;
  const text = environment["DEFAULT_COMMAND"];
  return text && (importedJob(text)?.command ?? withoutTrap(text));
}

/** The parts of a stored command, as its line has them. Undefined without an intact wrapper. */
export function importedJob(text: string | undefined): CronJob | undefined {
  const job = unwrapJob(text);
  return job && { ...job, command: withoutTrap(job.command) };
}

/** anacron's `START_HOURS_RANGE`. The end is exclusive. Undefined if it is not a range. */
export function parseHours(text = "0-24"): { from: number; to: number } | undefined {
  const [from = NaN, to = NaN] = /^\s*(\d\d?)-(\d\d?)\s*$/.exec(text)?.slice(1).map(Number) ?? [];
  return from < Math.min(to, 24) ? { from, to: Math.min(to, 24) } : undefined;
}
