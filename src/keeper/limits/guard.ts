import type { CgroupPaths } from "../../contract/keeper/own-cgroups.ts";
import type { Reason } from "../../core/causes.ts";
import type { RunLimits } from "../../core/resources/enforcement.ts";

/** The journaled terms of a run with limits. */
export interface Confinement {
  readonly limits: RunLimits;
  /** The run's own cgroups. Empty if it is only polled. */
  readonly cgroups: CgroupPaths;
}

/** Gives the runner of a pack its `Confinement`, as JSON. */
export const confinementVariable = "BLANKET_PACK_CONFINEMENT";

/** Holds one run to its limits. Only `create` throws. */
export interface Guard {
  /** Prepares for the command, and returns the files to which it must write 0 before it runs. */
  create(): readonly string[];
  /** Returns the reason if the run must be killed. Called periodically, and at the run's end. */
  check(): Reason | undefined;
  counters(): Counters;
  /** Kills any remaining process and removes the cgroups. Returns false if they are still busy. */
  remove(): boolean;
}

/** Processes that were killed for lack of memory, in a run with the OOM policy `continue`. */
export interface OomKills {
  readonly reason: Reason;
  readonly count: number;
  /** Those that are known. */
  readonly victims: readonly Victim[];
}

export interface Victim {
  readonly pid: number;
  readonly name: string;
}

/** Tells the user. Returns the reason if the rest of the run must be killed too. */
export type OnKills = (kills: OomKills) => Reason | undefined;

/** The kernel's figures for a run's cgroups. */
export interface Counters {
  readonly cpuMs?: number | undefined;
  /** Includes the page cache. */
  readonly peakBytes?: number | undefined;
  readonly cacheBytes?: number | undefined;
  /** The memory limit that the kernel enforces. */
  readonly limitBytes?: number | undefined;
  /** The number of forks that the `pids` limit refused. */
  readonly refusedForks?: number | undefined;
}
