import type { CrontabEntry } from "../../calendar/crontab.ts";
import type { NewSchedule, ScheduleTask } from "../../client/schedules.ts";
import { BlanketError } from "../../core/errors.ts";
import { jobEnvironment } from "../../core/schedule/cron-wrapper.ts";
import { slug } from "../../core/schedule/imported-name.ts";
import { originLabel, parseHours, sourceLabel } from "../../core/schedule/imported.ts";
import type { ScheduleView } from "../../core/schedule/view.ts";
import { defaultEvents } from "../../core/spec/notify-rule.ts";
import { atBoot } from "../../core/spec/schedule-definition.ts";

export interface ImportOptions {
  readonly isDryRun?: boolean;
  /** The name of the importing node. */
  readonly node: string;
  /** The node whose jobs the import updates, if that is another. */
  readonly home?: string;
  /** The files and directories of the command line. */
  readonly paths?: readonly string[];
  /** The file's base name, `stdin`, or the value of `--source`. */
  readonly origin: string;
  /** `HOST:PATH`, or the value of `--source`. Undefined for a pipe. */
  readonly source?: string | undefined;
  /** For entries without `CRON_TZ`. */
  readonly timezone: string;
  /** The zone comes from `--tz`, and so replaces that of the last import. */
  readonly isZoneAsked?: boolean;
  readonly isAnywhere: boolean;
  /** `--pin` */
  readonly isPinAsked?: boolean;
  /** Runs an entry even if the node's user is not the entry's. */
  readonly ignoresUser: boolean;
  /** It writes type files, and changes no schedule. */
  readonly writesFiles?: boolean;
  readonly channels?: readonly string[] | undefined;
  /** The cluster's, for advice. */
  readonly defaultChannels?: readonly string[];
  readonly events?: readonly string[] | undefined;
}

export interface TitledEntry extends CrontabEntry {
  readonly title?: string | undefined;
}

export type Existing = Pick<
  ScheduleView,
  "name" | "when" | "timezone" | "title" | "task" | "source" | "paused" | "updatedAt"
> &
  Pick<ScheduleView, "jitter" | "catchUpWindow" | "nodes"> & {
    /** For an adopted job: the stem of a line with its type's command. */
    readonly stemInFile?: string;
  };

/** A guess at the first program, after any `cd`. It identifies a job, and is not for display. */
export function programOf(command: string): string {
  const words = command.replace(/^cd\s+\S+\s*(?:&&|;)/, "").split(/[\s;&|<>]+/);
  const program = words.find((word) => /[a-z]/i.test(word) && !word.includes("="));
  return program?.split("/").at(-1) ?? "";
}

function isBoot({ schedule }: CrontabEntry): boolean {
  return schedule.toLowerCase() === atBoot;
}

export function isPinned(entry: CrontabEntry, { isAnywhere }: ImportOptions): boolean {
  return !isAnywhere || isBoot(entry);
}

/** The schedule that behaves as the entry does under cron or anacron. */
export function scheduleOf(entry: TitledEntry, options: ImportOptions): NewSchedule {
  if (options.events && !options.channels)
    throw new BlanketError("FIELD_INVALID", channelAdvice(options));
  const common = {
    ...(entry.title !== undefined && { title: entry.title }),
    when: entry.schedule,
    timezone: entry.zone ?? options.timezone,
    task: taskOf(entry, options),
  };
  if (entry.job !== undefined) {
    const jitter = `${/^\s*(\d+)/.exec(entry.environment["RANDOM_DELAY"] ?? "")?.[1] ?? 0}m`;
    return {
      ...common,
      overlap: "skip",
      catchUp: "latest",
      catchUpWindow: windowOf(entry),
      jitter,
    };
  }
  // With `nodes`, a tick fails while the node is down, instead of waiting for it to return.
  const nodes = options.isAnywhere || isBoot(entry) ? {} : { nodes: 1 };
  return { ...common, overlap: "allow", catchUp: "none", ...nodes };
}

function channelAdvice({ defaultChannels = [] }: ImportOptions): string {
  if (defaultChannels.length === 0) return "--notify-on needs a channel; add --notify CHANNEL.";
  const names = defaultChannels.join();
  return `--notify-on needs named channels; add --notify ${names}, or leave it out to alert ${names} by default on ${defaultEvents.join(", ")}.`;
}

/** In seconds. A daily job that has missed its hours is left to the next day's tick. */
function windowOf({ schedule, environment }: CrontabEntry): number {
  const [, minute, hour] = /^(\d+) (\d+) \* \* \*$/.exec(schedule) ?? [];
  const { from = 0, to = 24 } = parseHours(environment["START_HOURS_RANGE"]) ?? {};
  return hour === undefined || to - from === 24
    ? 0
    : ((to - Number(hour)) * 60 - Number(minute)) * 60;
}

function taskOf(entry: CrontabEntry, options: ImportOptions): ScheduleTask {
  const { origin, source, channels, events } = options;
  const job = {
    command: entry.command,
    input: entry.stdin?.slice(0, -1),
    user: options.ignoresUser ? undefined : (entry.user ?? undefined),
    startsAtHome: true,
  };
  const on = events ?? [...defaultEvents, ...(isMailed(entry) ? ["output"] : [])];
  return {
    type: "bash_task",
    environment: jobEnvironment(job, entry.environment),
    tags: isPinned(entry, options) ? [`node:${options.node}`] : [],
    labels: { [originLabel]: slug(origin), ...(source && { [sourceLabel]: source }) },
    // anacron repeats a job that was interrupted, and cron does not.
    onLost: entry.job === undefined ? "skip" : "rerun",
    ...(channels && { notify: { to: channels, on } }),
  };
}

function isMailed({ environment: { MAILTO, NO_MAIL_OUTPUT = "" } }: CrontabEntry): boolean {
  return MAILTO !== "" && NO_MAIL_OUTPUT === "";
}
