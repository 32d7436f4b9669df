import type { RunControl } from "../core/driver/control.ts";
import type { TaskId } from "../core/ids.ts";
import type { Enforcement, RunLimits } from "../core/resources/enforcement.ts";
import type { LiveUsage } from "../core/resources/usage.ts";
import type { RunEnd, RunFacts } from "../core/store/journal.ts";
import type { Link } from "../core/stream/frames.ts";
import type { RunIo } from "../core/stream/request.ts";
import type { LocalAccount } from "./accounts.ts";

/** Everything that the keeper needs to start one attempt. */
export interface RunRequest {
  readonly id: TaskId;
  readonly attempt: number;
  /** The program, which is looked up on the PATH of `environment`, and its arguments. */
  readonly argv: readonly string[];
  /** The command's complete environment. */
  readonly environment: Readonly<Record<string, string>>;
  /** Names of variables in `environment` whose values are replaced with `***` in the logs. */
  readonly masked?: readonly string[];
  /** More values to replace. Unlike `masked`, they never keep a command from starting. */
  readonly hidden?: readonly string[];
  /** Absolute working directory, created if missing. The logs are in it once the run has ended. */
  readonly directory: string;
  /** The trees of its data sets, which it must be able to read, but not to change. */
  readonly dataPaths?: readonly string[];
  /** Replaces the task user, and gives the defaults of HOME, USER, LOGNAME and SHELL. */
  readonly account?: LocalAccount;
  /** 0 means none. */
  readonly timeoutMs: number;
  readonly killGraceMs: number;
  /**
   * The run is killed this long after `launch`, unless the lease is extended (docs/protocol.md). If
   * absent, the run has no lease.
   */
  readonly leaseMs?: number;
  /** Enforced as `status().enforcement` says. Absent if the run has no limits. */
  readonly limits?: RunLimits;
  /** Set if the command is only a client. It then runs as the node's user, never the task user. */
  readonly control?: RunControl;
  /**
   * The run ends once the command has exited and no process holds its output. What is still running
   * then is left alone. Such a run does not count for `maxRunning`, and must have no `limits`.
   */
  readonly sparesDescendants?: true;
  /**
   * If set, the start waits in the keeper, in order, until it runs fewer commands than this. A
   * waiting attempt is `voided` by `stop`, `inquire` or `withdraw`, and never starts without a
   * daemon.
   */
  readonly maxRunning?: number;
  /** Set if clients can attach to the run. */
  readonly io?: RunIo;
}

export interface RunStream {
  readonly id: TaskId;
  readonly attempt: number;
  /** Where to continue the output of the attempt's terminal. */
  readonly offset?: number | undefined;
  /**
   * Starts this run instead of attaching. It ends with the stream, and is reported only there. It
   * gets the variables that the attempt started with, if that is still running.
   */
  readonly start?: RunRequest;
  /**
   * `start` is stopped when this attempt's processes are gone, and the attempt's end is reported
   * only after its own. An older keeper cannot do that.
   */
  readonly endsWith?: Pick<RunRequest, "id" | "attempt">;
}

/** Each callback fires at most once per (id, attempt), and `started` comes before `ended`. */
export interface RunnerListener {
  /** `at` is in unix milliseconds. */
  started(id: TaskId, attempt: number, pid: number, at: number): void;
  /** All of the run's processes are gone or, with the cause `lost`, their state is unknown. */
  ended(id: TaskId, attempt: number, end: RunEnd): void;
  /** The attempt did not start and never will. */
  voided(id: TaskId, attempt: number, reason: string): void;
  /** `status().problem` may have changed. */
  problemChanged?(): void;
}

/**
 * Starts each command at most once, in a keeper that outlives the daemon (docs/architecture.md).
 */
export interface Runner {
  /**
   * Call this first. Runs from an earlier daemon are reported only after `inquire`. With `owns`, it
   * adds a listener that receives the reports of those attempts in place of the main one.
   */
  listen(listener: RunnerListener, owns?: (id: TaskId, attempt: number) => boolean): void;
  /**
   * Starts (id, attempt) at most once, ever, and reports the result to the listener. The attempt is
   * `voided` if its lease expires before it can start, or cannot be enforced.
   */
  launch(request: RunRequest): void;
  /** Voids every attempt that still waits because of `maxRunning`. */
  withdraw(): void;
  /**
   * Looks up an attempt that an earlier daemon may have started. An unknown attempt is voided
   * permanently. If the result is `running`, the listener later receives its end.
   */
  inquire(id: TaskId, attempt: number): Promise<RunFacts>;
  /**
   * Sends TERM to the run's processes, then KILL after `graceMs` (0: immediately). `ended` follows,
   * with the cause `stopped`.
   */
  stop(id: TaskId, attempt: number, graceMs: number): void;
  /**
   * Extends the run's lease to `leaseMs` from now, or gives it one. A lease is never shortened,
   * except that 0 revokes it permanently. On expiry the run's processes get KILL immediately, even
   * without a daemon, and `ended` follows with the cause `lapsed`. Later extensions are ignored.
   */
  extend(id: TaskId, attempt: number, leaseMs: number): void;
  /** Whether `retime` would work. An older keeper cannot do it. */
  canRetime?(id: TaskId, attempt: number): boolean;
  /** Replaces a running attempt's timeout, which counts from its start. 0 means none. */
  retime?(id: TaskId, attempt: number, timeoutMs: number): void;
  /** The link stays open until `signal` aborts. @throws KEEPER_UNAVAILABLE */
  open?(stream: RunStream, signal: AbortSignal): Promise<Link>;
  /** Measures a running attempt now. Undefined if it is not running or cannot be measured. */
  usage(id: TaskId, attempt: number): Promise<LiveUsage | undefined>;
  /** The attempt's outcome is stored durably, so the keeper may forget it. */
  acknowledge(id: TaskId, attempt: number): void;
  /**
   * Signals that recovery has inquired about every attempt from an earlier daemon. The keeper may
   * then forget all other finished attempts. Running ones are not affected.
   */
  recovered(): void;
  /** Boot id of the running kernel. */
  kernelBootId(): string;
  status(): RunnerStatus;
  /** Connects to the running keeper, if there is one. @throws KEEPER_UNAVAILABLE */
  start(): Promise<void>;
  /** Disconnects from the keeper. Running attempts continue. */
  disconnect(): Promise<void>;
}

/** Reported by `/ops/status/`. */
export interface RunnerStatus {
  readonly connected: boolean;
  readonly keeperPid: number | null;
  readonly keeperVersion: string | null;
  /** How commands are started: `posix_spawn`, or `fork` if koffi fails to load. */
  readonly spawner: "posix_spawn" | "fork" | null;
  readonly running: number;
  /** Absent while no keeper is connected. */
  readonly enforcement?: Enforcement;
  /** Why no command can start. Absent while the keeper works. */
  readonly problem?: string;
  /** The number of earlier keepers that only finish their runs. Absent if there are none. */
  readonly finishing?: number;
}
