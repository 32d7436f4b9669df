import type { JobStatus } from "../core/driver/job.ts";
import type { DriverOptions } from "../core/driver/options.ts";
import type { TaskId } from "../core/ids.ts";
import type { Resources } from "../core/resources/resources.ts";
import type { JournalStarting, RunFacts } from "../core/store/journal.ts";
import type { Runner, RunnerListener, RunRequest } from "./runner.ts";

/** The differences between drivers that the engine must know. */
export interface DriverTraits {
  /** Commands are processes of this machine, under its keeper. They do not survive a reboot. */
  readonly isLocal: boolean;
  /** Commands work in the task's directory, so their logs and progress appear there. */
  readonly usesDirectory: boolean;
  /**
   * The driver remembers starts and lease deadlines while no daemon runs. Otherwise the engine
   * stores each start before it shows it, and sets each lease again after a restart.
   */
  readonly isDurable: boolean;
  /** The driver passes secrets to the command, and keeps them out of its logs. */
  readonly takesSecrets: boolean;
}

/** The facts that only a configured driver needs. The keeper and external workers get none. */
export interface DriverInput {
  readonly type: string;
  /** The task's name for people. */
  readonly name?: string;
  readonly options: DriverOptions;
  readonly resources: Resources;
  /** The names in the request's `environment` that come from the daemon's own environment. */
  readonly inherited: readonly string[];
  /** For a batch system: the names in `environment` that come from a sealed environment. */
  readonly sealed?: readonly string[];
  /** The task's `cwd`. The request's `argv` already changes to it. */
  readonly cwd?: string;
  /** The numbers of the task's ports. */
  readonly ports?: readonly number[];
  /** It is a member of a gang, so other machines connect to those ports. */
  readonly isRank?: true;
  /** The type names bash as its executor. Otherwise bash is only the default. */
  readonly requiresBash?: true;
  /** The command is an allocation's temporary node. */
  readonly startsNode?: true;
}

export interface DriverRequest extends RunRequest {
  readonly input?: DriverInput;
}

export interface DriverListener extends RunnerListener {
  /** Replicated in the task's record, so report changes only. */
  jobChanged(id: TaskId, attempt: number, job: JobStatus): void;
}

/**
 * `pending`: the attempt is queued, or the driver cannot tell yet. The listener later receives
 * `started` and `ended`, only `ended` if it never ran, or `voided`.
 */
export type DriverFacts = RunFacts | { readonly kind: "pending" };

/** Whether a driver can be used on this node now. */
export interface Fingerprint {
  /** Why it takes no new tasks. `problemChanged` reports a change. */
  readonly problem?: string;
}

/** An attempt that an earlier daemon may have started. */
export interface JournaledAttempt {
  readonly id: TaskId;
  readonly attempt: number;
  readonly journal: JournalStarting;
  /** When it started, in unix milliseconds, if that may be so according to the task's record. */
  recordedStart(): Promise<number | undefined>;
  /** A secret's current value, for a driver that masks output in the daemon. */
  secret?(name: string): string | undefined;
  /** The request's `hidden`, for such a driver. Undefined if the values are no longer known. */
  hidden?(): Promise<readonly string[] | undefined>;
}

/**
 * Runs attempts, each at most once. `stop`, `extend` and `acknowledge` mean the same as for the
 * keeper.
 * @see docs/architecture.md#drivers
 */
export interface Driver extends Pick<Runner, "stop" | "extend" | "acknowledge"> {
  /** Stored in the journal, so it must never change. */
  readonly name: string;
  readonly traits: DriverTraits;
  /** How many attempts it takes at once. Absent if it is local and uses the node's slots. */
  readonly attemptsMax?: number;
  fingerprint?(): Fingerprint;
  /** Called first. */
  listen(listener: DriverListener): void;
  /** `journal` is on disk. The listener receives `started` and `ended`, or else `voided`. */
  launch(request: DriverRequest, journal: JournalStarting): void;
  /**
   * Must not wait for another machine, because the node starts only afterwards. It is called again
   * after a store failure. If the result is `voided`, the attempt never starts. If it is `running`,
   * its end is reported.
   */
  recover(attempt: JournaledAttempt): Promise<DriverFacts>;
  /** Every journaled attempt has been recovered, so the driver may forget all others that ended. */
  recovered?(): void;
  /** Absent if the driver cannot measure a running attempt. */
  usage?: Runner["usage"];
  /**
   * Turns a request of `exec` into one for the keeper. `host` is the attempt, if that is running.
   * Absent if the driver is not local, or if its commands are plain processes.
   * @throws an error that says why it cannot
   */
  enter?(
    request: DriverRequest,
    host: Pick<RunRequest, "id" | "attempt"> | undefined,
    signal: AbortSignal,
  ): Promise<RunRequest>;
  /** Its commands have process ids and a network of their own, and it publishes their ports. */
  readonly isIsolated?: boolean;
  /** Whether the attempt's command is known to have exited. Its end may be reported much later. */
  hasExited?(attempt: Pick<RunRequest, "id" | "attempt">): Promise<boolean>;
}
