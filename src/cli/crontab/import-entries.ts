import { userInfo } from "node:os";

import type { Crontab, CrontabEntry, CrontabError, CrontabNote } from "../../calendar/crontab.ts";
import type { SavedSchedule } from "../../client/schedules.ts";
import { BlanketError, errorKinds, orUndefined } from "../../core/errors.ts";
import { forEachId } from "../actions/for-each-id.ts";
import type { ImportOptions } from "./crontab-schedules.ts";
import type { Change } from "./merge-entry.ts";
import type { NamedEntry } from "./name-entries.ts";
import { planImport, type PlannedEntry, type Target } from "./plan-import.ts";

export interface ImportedEntry extends CrontabEntry {
  readonly name?: string;
  /** Absent in a dry run. */
  readonly result?: SavedSchedule["result"];
  /** How its schedule changes. Absent for a new job. */
  readonly changes?: readonly Change[];
}

export interface Imported extends Crontab {
  readonly entries: readonly ImportedEntry[];
  /** Schedules of an earlier import of this file that match no entry now. */
  readonly stale: readonly string[];
}

/** Stores one job. */
export type SaveEntry = (
  planned: PlannedEntry,
) => Promise<
  Partial<Pick<SavedSchedule, "result" | "warnings" | "task">> & Pick<ImportedEntry, "changes">
>;

/** Saves each entry. A failed entry becomes an error and does not stop the rest. */
export async function importEntries(
  crontab: Crontab,
  target: Target,
  options: ImportOptions,
  save: SaveEntry,
): Promise<Imported> {
  const { planned, stale } = planImport(crontab.entries, target, options);
  const entries: ImportedEntry[] = [];
  const errors = [...crontab.errors];
  const warnings = [...crontab.warnings];
  const wanted = new Map(planned.map((one) => [one.name, one]));
  await forEachId([...wanted.keys()], async (name) => {
    const one = wanted.get(name);
    if (one === undefined) return "";
    const { title: _title, ...entry } = one.entry;
    const refusal = refusalOf(one, target, options);
    if (refusal !== undefined) {
      errors.push(refusal);
      return "";
    }
    try {
      const { result, changes, task, warnings: own = [] } = await save(one);
      const channels = options.channels ?? task?.notify?.to;
      entries.push({ ...entry, ...(result && { name, result }), ...(changes && { changes }) });
      const notes = [...own, ...differences(one, target, { ...options, channels })];
      warnings.push(...notes.map((message) => ({ line: entry.line, message })));
    } catch (error) {
      if (!isAboutEntry(error)) throw error;
      errors.push(errorOf(entry, "bad command", error.message));
    }
    return "";
  });
  return {
    entries: entries.toSorted(byLine),
    errors: errors.toSorted(byLine),
    warnings,
    // A line with a typing error may well be the entry of such a schedule.
    stale: crontab.errors.length === 0 ? stale : [],
  };
}

function refusalOf(
  { entry, twin }: NamedEntry,
  { taskUser }: Target,
  { node, ignoresUser }: ImportOptions,
): CrontabError | undefined {
  if (twin?.source)
    return errorOf(
      entry,
      "bad command",
      `it is the schedule ${twin.name}, which comes from ${twin.source}; change it there.`,
    );
  if (entry.user === null || entry.user === (taskUser ?? entry.user) || ignoresUser)
    return undefined;
  const advice = `import it on a node that runs tasks as ${entry.user}, or pass --ignore-user`;
  const problem = `it is for the user ${entry.user}, but ${node} runs tasks as ${taskUser}`;
  return errorOf(entry, "bad username", `${problem}; ${advice}.`);
}

/** How the job differs from what cron would do, or from what the user may expect. */
function differences(
  { entry, twin, strays = [] }: NamedEntry,
  { taskUser }: Target,
  { node, ignoresUser, channels, defaultChannels }: ImportOptions,
): readonly string[] {
  const { user, job, environment } = entry;
  // A user id may have no account, as in some containers.
  const ownUser = orUndefined(() => userInfo().username);
  const notes: readonly (readonly [unknown, string])[] = [
    [
      !ignoresUser && user === null && (taskUser ?? ownUser) !== ownUser,
      `these jobs run as ${taskUser}, the task user of ${node}, and not as you.`,
    ],
    [
      !ignoresUser && user !== null && taskUser === undefined && user !== ownUser,
      `it will be refused unless the node runs tasks as ${user}, or you pass --ignore-user.`,
    ],
    [environment["MAILTO"] && channels === undefined, mailNote(defaultChannels)],
    [
      environment["PATH"] === undefined,
      "PATH is the node's, and not cron's /usr/bin:/bin; set PATH above this line to choose.",
    ],
    [
      environment["RANDOM_DELAY"] && job === undefined,
      "RANDOM_DELAY is ignored; set a delay with `blanket schedule edit --jitter`.",
    ],
    [
      strays.length > 0,
      `it is a new job. If it replaces one that is now in a type file (${strays.join(", ")}), both will run; remove one.`,
    ],
    [
      twin,
      `${twin?.name} has the same command, and both will run. If it is an earlier version of this job, remove it. To prevent this, name each crontab with --source.`,
    ],
  ];
  return notes.flatMap(([applies, note]) => (applies ? note : []));
}

function mailNote(defaultChannels: readonly string[] = []): string {
  const names = defaultChannels.join();
  return names === ""
    ? "MAILTO sends no mail, and output goes to each run's log; pass --notify CHANNEL to have it sent."
    : `MAILTO's address is not used. Failures go to ${names} by default; pass --notify ${names} to send the output of successful runs too.`;
}

function isAboutEntry(error: unknown): error is BlanketError {
  const kinds: readonly string[] = ["malformed", "unacceptable", "too-large"];
  return error instanceof BlanketError && kinds.includes(errorKinds[error.code]);
}

function errorOf(entry: CrontabEntry, debian: string, message: string): CrontabError {
  const text = [entry.schedule, entry.user ?? [], entry.command].flat().join(" ");
  return { line: entry.line, text, debian, message };
}

export function byLine(a: Pick<CrontabNote, "line">, b: Pick<CrontabNote, "line">): number {
  return a.line - b.line;
}
