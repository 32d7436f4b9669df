import { parseHours } from "../core/schedule/imported.ts";
import {
  linesOf,
  readStatements,
  refused,
  splitWords,
  variable,
  type Crontab,
  type Line,
  type Statement,
  type Variables,
} from "./crontab.ts";
import { quoted } from "./refusal.ts";

/** The date fields of the periods that cron can express. */
const periods = new Map([
  ["1", "* * *"],
  ["@daily", "* * *"],
  ["7", "* * 0"],
  ["@weekly", "* * 0"],
  ["@monthly", "1 * *"],
  ["@yearly", "1 1 *"],
  ["@annually", "1 1 *"],
]);

/**
 * Reads lines of `PERIOD DELAY JOB COMMAND`. A job is due DELAY minutes after midnight, or after
 * the start of `START_HOURS_RANGE`. anacron keeps quotes in values, and `%` in commands.
 */
export function parseAnacrontab(text: string): Crontab {
  return readStatements(joinContinued(linesOf(text)), (line, environment) => {
    const [, name, value = ""] = /^([^\s=]+)\s*=(.*)$/s.exec(line) ?? [];
    return name === undefined ? entryOf(line, environment) : variable(name, value);
  });
}

function joinContinued(lines: readonly Line[]): Line[] {
  const joined: Line[] = [];
  for (const next of lines) {
    const last = joined.at(-1);
    if (last?.text.endsWith("\\") === true) {
      joined[joined.length - 1] = { ...last, text: last.text.slice(0, -1) + next.text };
    } else joined.push(next);
  }
  return joined;
}

function entryOf(text: string, { START_HOURS_RANGE: range = "0-24" }: Variables): Statement {
  const { words, rest: command } = splitWords(text, 3);
  const [period = "", delay = "", job = ""] = words;
  const days = /^\d+$/.test(period) ? Number(period) : NaN;
  const dates = periods.get(period.toLowerCase().replace(/^0+/, ""));
  if (dates === undefined && !(days >= 1 && days <= 3_650)) {
    const advice = "use 1 to 3650 days, @daily, @weekly, @monthly or @yearly";
    return refused("bad period", `the period ${quoted(period)} is invalid; ${advice}.`);
  }
  const hours = parseHours(range);
  if (hours === undefined) {
    return refused("bad hour", `START_HOURS_RANGE is ${quoted(range)}; write it like 3-22.`);
  }
  const minutes = hours.from * 60 + Number(delay);
  if (!/^\d+$/.test(delay) || minutes >= hours.to * 60) {
    const advice = `use 0 to ${(hours.to - hours.from) * 60 - 1} minutes`;
    return refused("bad delay", `the delay ${quoted(delay)} is invalid; ${advice}.`);
  }
  if (command === "")
    return refused("bad command", "write a period, a delay, a name and a command.");
  const { schedule, warnings } = scheduleOf(dates, days, minutes);
  return { kind: "entry", entry: { schedule, command, stdin: null, user: null, job }, warnings };
}

function scheduleOf(
  dates: string | undefined,
  days: number,
  minutes: number,
): { schedule: string; warnings: string[] } {
  if (dates !== undefined) {
    const weekly = "it is due on Sundays, whereas anacron counts seven days from the last run.";
    const schedule = `${minutes % 60} ${Math.floor(minutes / 60)} ${dates}`;
    return { schedule, warnings: dates.endsWith("0") ? [weekly] : [] };
  }
  const schedule = `@every ${days}d`;
  const warning = `"${schedule}" counts from the import, without a delay.`;
  return { schedule, warnings: minutes > 0 ? [warning] : [] };
}
