import type { RunEnd } from "../../core/store/journal.ts";
import type { ListedJob } from "./dialect.ts";

/** How the job's script says that it ended. */
export interface ScriptOutcome {
  /** `signalled`: by the batch system. `unstarted`: it gave up before the command. */
  readonly cause: (typeof scriptCauses)[number];
  /** As a shell reports it: 128 + n for signal n. */
  readonly status: number;
  /** After the command has run: its CPU time in ticks, and its peak memory in KiB. */
  readonly detail: string;
  /** Unix milliseconds, by the file server's clock. */
  readonly at: number;
}

const scriptCauses = [
  "exited",
  "timedout",
  "stopped",
  "lapsed",
  "signalled",
  "unstartable",
  "unstarted",
] as const;

/** Undefined unless the line is complete. */
export function parseOutcome(line: string, at: number): ScriptOutcome | undefined {
  const [, word, status, detail = ""] = /^(\w+) (\d{1,3})(?: (.*))?\n$/s.exec(line) ?? [];
  const cause = scriptCauses.find((each) => each === word);
  return cause && { cause, status: Number(status), detail, at };
}

/** Empty if the outcome line has no figures. */
export function usageOf({ detail }: ScriptOutcome): Pick<RunEnd, "usage"> {
  const [ticks, kibibytes] = /^(\d{1,12}) (\d{1,12})$/.exec(detail)?.slice(1).map(Number) ?? [];
  if (ticks === undefined || kibibytes === undefined) return {};
  return { usage: { cpuMs: ticks * 10, memoryBytesPeak: kibibytes * 1_024 } };
}

/** The contents of an attempt's state directory. */
export interface Seen {
  /** `missing`: there is no such directory. */
  readonly lock: "free" | "job" | "driver" | "missing";
  readonly started?: { readonly jobId: string; readonly at: number } | undefined;
  readonly outcome?: ScriptOutcome | undefined;
  /** The batch system has told the job to end. Not every stored script records it. */
  readonly isSignalled?: boolean;
  /** The compute host's clock at the script's last sign of life. */
  readonly beat?: number | undefined;
}

export interface StopOrder {
  readonly cause: "stopped" | "lapsed";
  readonly graceMs: number;
}

export type Verdict =
  | { readonly kind: "voided"; readonly reason: string }
  | { readonly kind: "ended"; readonly end: RunEnd };

/** This daemon's knowledge of an attempt, besides its files. Times are monotonic. */
export interface Memory {
  /** The ids of the jobs that the controller has accepted, also from earlier daemons. */
  jobIds: readonly string[];
  /** `unsure`: a submission got no answer, or an earlier daemon may have made one. */
  submission: "never" | "underway" | "sure" | "unsure";
  /** Decided before the start, and valid only if the driver then gets the lock. */
  refusal?: Verdict | undefined;
  stop?: StopOrder & { readonly at: number };
  /** Set once. */
  verdict?: Verdict;
  /** The job has the lock, or may have had it before the directory went missing. */
  mayHaveRun: boolean;
  /** The last submission, lock or verdict. A listing that began earlier says nothing about it. */
  changedAt: number;
  /** The last time at which the job's files changed, or the controller did not deny that it ran. */
  aliveAt: number;
}

/** The jobs with an attempt's name, in a listing that began after its `changedAt`. */
export type Jobs = readonly ListedJob[] | undefined;
