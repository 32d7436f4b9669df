import type { Mode } from "./simulate.ts";

/**
 * What must happen in the random runs of each mode, by its name in `trace.count`. Both the short
 * and the long runs in test/proof/ fail if one of these counts is zero.
 */
const requiredCounts: Readonly<Record<Mode, readonly string[]>> = {
  safety: [
    "command starts",
    "crontab job starts",
    "old release",
    "disk short",
    "machine sleeps",
    "sleeps changed",
    "large upload",
    "many results read",
    "copied ahead",
    "piece forwarded",
    "transfer resumed",
    "delivery started",
    "delivery duplicate",
    "delivery held",
    "task of a person starts",
    "refused without accounts",
  ],

  liveness: [
    "came to rest",
    "short chain",
    "task of another owner starts",
    "preempted",
    "start after a preemption",
    "start from saved paths",
    "no room to save",
    "one of several nodes keeps room",
    "large task starts despite a stream",
  ],

  schedules: ["schedule: backfill", "@always run starts"],

  groups: [
    "group reopened",
    "pack starts",
    "large output",
    "step approved",
    "step rejected",
    "group retried with a change",
  ],

  gangs: [],

  pools: ["task of another owner starts"],

  cleanups: [],

  directories: [
    "task of --here starts",
    "task with a cwd starts",
    "half-written path made again",
    "untimed task starts on a temporary node",
  ],

  disasters: ["recover"],

  lab: [
    "a waiting gang is passed for a short timeout",
    "a waiting gang is passed for being preemptible",
    "a waiting gang is passed for a higher priority",
    "a waiting gang is passed for the cap",
    "a waiting gang is passed by another",
    "a task starts after its preemption",
    "a gang starts after its preemption",
    "a task fills its owner's cap",
    "a gang fills its owner's cap",
    "restart while an owner waits at the cap",
    "daemon killed",
    "daemon stopped",
    "gang starts despite a stream",
  ],

  data: [
    "version put",
    "equal content put",
    "put broke off",
    "put with one copy",
    "data file resumed",
    "version removed",
    "task with data starts",
    "array member with data starts",
    "gang member with data starts",
    "scheduled run with data starts",
    "spare copy dropped",
    "unsynced data file lost",
    "damage found",
    "all versions are kept",
  ],
};

/** The required counts that are missing from the simulator's output. */
export function missingCounts(mode: string, output: string): readonly string[] {
  const counted = new Set(output.match(/(?<=^ *\d+ {2}).*$/gm));
  return requiredCounts[mode as Mode].filter((what) => !counted.has(what));
}
