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

  lab: [],
};

/** The required counts that are missing from the simulator's output. */
export function missingCounts(mode: string, output: string): readonly string[] {
  const counted = new Set(output.match(/(?<=^ *\d+ {2}).*$/gm));
  return requiredCounts[mode as Mode].filter((what) => !counted.has(what));
}
