import type { BatchSystem, JobSettings } from "../../core/driver/batch.ts";
import type { TaskId } from "../../core/ids.ts";
import type { Resources } from "../../core/resources/resources.ts";

/** A program, which is looked up on the PATH, and its arguments. No shell reads them. */
export type Argv = readonly [string, ...string[]];

/** The result of one of a batch system's commands. */
export interface CommandResult {
  /** Undefined if the command timed out or was killed. `stderr` then says so. */
  readonly exitCode: number | undefined;
  readonly stdout: string;
  readonly stderr: string;
}

export interface JobRequest extends JobSettings {
  readonly name: string;
  /** Absolute path of a POSIX sh script. It takes no arguments and needs no working directory. */
  readonly script: string;
  /** Compute hosts can probably execute `script` in place. Decided anew for each submission. */
  readonly isExecutable?: boolean;
  /** Absolute path for the script's own stdout and stderr. The command's logs go elsewhere. */
  readonly output: string;
  /** A system ignores the names for which it has no request. */
  readonly resources: Resources;
  /** The command is an allocation's temporary node. */
  readonly startsNode?: true;
  /** May include the grace period and a margin. Absent if the task has no timeout. */
  readonly wallSeconds?: number;
}

export type Submission =
  | { readonly kind: "submitted"; readonly id: string }
  /** Trying again would not help, as with an unknown queue. The task ends with this message. */
  | { readonly kind: "rejected"; readonly message: string }
  /** The controller is silent or busy. The job may exist, and submitting again is harmless. */
  | { readonly kind: "unanswered"; readonly message: string };

/** Controllers reuse ids, so an id counts only together with the name. */
export interface JobRef {
  readonly id: string;
  readonly name: string;
}

export interface ListedJob extends JobRef {
  /**
   * `running` includes every state in which processes may exist. A `stuck` job stays in the queue
   * but will never run, such as Grid Engine's `Eqw`: the driver cancels it and fails the task.
   */
  readonly phase: "pending" | "running" | "stuck" | "ended";
  /**
   * The system's own words. If pending, why (`Resources`), or empty. If stuck or ended, how
   * (`OUT_OF_MEMORY`).
   */
  readonly detail: string;
  /** Set if it is pending for a reason that will not pass by itself: what the user can change. */
  readonly advice?: string;
  readonly isSuspended?: boolean;
  /** The wall time that the system gives the job. 0 is none, and absent is unknown. */
  readonly wallSeconds?: number;
  /** It ended with the exit status 0, which says nothing about a signal that it got. */
  readonly hasEndedCleanly?: boolean;
  /** The system ended the job because its wall time was over. */
  readonly isOverTime?: boolean;
  readonly isOverMemory?: boolean;
  /** The job ended because its host failed or was taken away, so its task is not at fault. */
  readonly isHostLost?: boolean;
  /** Its host could not execute the script in place. Valid only if the job never took the lock. */
  readonly hasExecFailed?: boolean;
}

/** What the batch system has written into a job's output. */
export interface Notices extends Pick<ListedJob, "hasExecFailed"> {
  /** The limit for which it killed the job. */
  readonly kill?: Pick<ListedJob, "detail" | "isOverTime" | "isOverMemory">;
}

export type Listing =
  /** Complete: a job that is not in it has ended or never existed. */
  | { readonly kind: "listed"; readonly jobs: readonly ListedJob[] }
  | { readonly kind: "unanswered"; readonly message: string };

/** The answer to a status call that needs one more call. */
export interface PartialListing {
  readonly kind: "partial";
  readonly next: Argv;
  read(result: CommandResult): Listing;
}

export interface Variant {
  readonly ask: Argv;
  /** The command that submits the job, or why there is none. */
  read(result: CommandResult): Argv | Exclude<Submission, { kind: "submitted" }>;
}

/**
 * The commands of one batch system, and the parsers of their output. Every function is pure.
 *
 * There is no hold and release, because the job's script takes a lock before the command.
 */
export interface Dialect {
  readonly name: BatchSystem;
  /** For messages: `Slurm`, `PBS`, `Grid Engine`. */
  readonly title: string;
  /** The variable in which a job finds its own id. */
  readonly jobIdVariable: string;
  /** Matches the daemon's variables that would act as options. The commands do not get them. */
  readonly optionVariables?: RegExp;
  /** Variables that the script sets for the command, below the task's own. */
  readonly jobEnvironment?: Readonly<Record<string, string>>;
  /** `token` is 8 hexadecimal digits that differ between any two launches. */
  jobName(id: TaskId, attempt: number, token: string): string;
  /** Why these `options` are not allowed, such as one that renames the job or makes an array. */
  optionsProblem(options: readonly string[]): string | undefined;
  /** The job must not be rerun, and must not get the submitter's environment. */
  submit(job: JobRequest): Argv;
  /** If `submit` depends on the site for this job: the call that tells how. */
  variantFor?(job: JobRequest): Variant | undefined;
  /** At the end of the wall time, the system sends TERM, waits, and lists the cause. */
  readonly endsJobsGently?: true;
  /** A cancelled job stays in the listing for a while, so one that vanishes was forgotten. */
  readonly listsCancelledJobs?: true;
  readSubmission(result: CommandResult): Submission;
  /** One call for all jobs of this Unix user, with the ended ones if the system keeps them. */
  list(user: string): Argv;
  readListing(result: CommandResult): Listing | PartialListing;
  /** For a system whose listing may not say how a job ended. */
  readNotices?(output: string): Notices;
  /** The jobs are from the latest listing, and the next one shows whether this worked. */
  cancel(jobs: readonly JobRef[]): Argv;
}

/** A command's own words for a failure, on one line. */
export function messageOf({ exitCode, stdout, stderr }: CommandResult): string {
  const text = (stderr.trim() || stdout.trim()).replaceAll(/\s*\n\s*/g, "; ");
  return text || `exit code ${exitCode ?? "unknown"} without a message`;
}

/** The field of a `ListedJob`, from `[[DAYS-]HOURS:]MINUTES:SECONDS` or `UNLIMITED`. */
export function readWallTime(text = ""): Pick<ListedJob, "wallSeconds"> {
  if (text === "UNLIMITED") return { wallSeconds: 0 };
  const match = /^(?:(?:(\d{1,5})-)?(\d{1,7}):)?(\d{1,2}):(\d\d)$/.exec(text);
  if (match === null) return {};
  const [, days = 0, hours = 0, minutes, seconds] = match;
  const allHours = Number(days) * 24 + Number(hours);
  return { wallSeconds: (allHours * 60 + Number(minutes)) * 60 + Number(seconds) };
}
