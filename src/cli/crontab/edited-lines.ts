// Which schedule a line is after its command has changed.
// @see docs/schedules-reference.md#import-again

import { sameData } from "../../core/compare.ts";
import { unwrapJob } from "../../core/schedule/cron-wrapper.ts";
import { importedCommand } from "../../core/schedule/imported.ts";
import { type Existing, programOf, type TitledEntry } from "./crontab-schedules.ts";
import { wasImportedAs } from "./merge-entry.ts";

/** Pairs a line and a schedule if each fits the other better than anything else does. */
export function matchEdited(
  entries: readonly TitledEntry[],
  schedules: readonly Existing[],
): ReadonlyMap<TitledEntry, Existing> {
  const scores = entries.map((entry) => schedules.map((one) => scoreOf(entry, one)));
  const matches = new Map<TitledEntry, Existing>();
  for (const [row, entry] of entries.entries()) {
    const column = soleBest(scores[row] ?? []);
    const schedule = schedules[column];
    if (schedule && soleBest(scores.map((each) => each[column] ?? 0)) === row)
      matches.set(entry, schedule);
  }
  return matches;
}

/** The index of the highest score; -1 if that is 0 or shared. */
function soleBest(scores: readonly number[]): number {
  const best = Math.max(...scores);
  const index = scores.indexOf(best);
  return best > 0 && index === scores.lastIndexOf(best) ? index : -1;
}

/** 0 unless two clues agree. The share of common words breaks ties. */
function scoreOf(entry: TitledEntry, one: Existing): number {
  const { user = entry.user } = unwrapJob(one.task.environment["DEFAULT_COMMAND"]) ?? {};
  if (user !== entry.user) return 0;
  const command = importedCommand(one.task) ?? "";
  const before = wordsOf(command);
  const after = wordsOf(entry.command);
  const common = [...before].filter((word) => after.has(word)).length;
  const share = (2 * common) / (before.size + after.size || 1);
  const isExtended = common > 0 && common === Math.min(before.size, after.size);
  const had = (part: "title" | "time", now: unknown, value: string) =>
    sameData(now, value) || wasImportedAs(one, part, value) === true;
  const clues = [
    entry.title !== undefined && had("title", one.title, entry.title),
    had("time", one.when.toLowerCase(), entry.schedule.toLowerCase()),
    isExtended || (share >= 0.5 && programOf(command) === programOf(entry.command)),
    // The same edit was made in the schedule and in the crontab.
    command === entry.command,
  ].filter(Boolean).length;
  return clues < 2 ? 0 : clues + share / 2;
}

function wordsOf(command: string): ReadonlySet<string> {
  return new Set(command.match(/[\p{L}\p{N}]+/gu));
}
