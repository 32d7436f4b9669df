import type { JobStatus } from "../../core/driver/job.ts";
import type { TaskId } from "../../core/ids.ts";
import { toResourcesView } from "../../core/resources/resources.ts";
import type { JournalStarting, RunEnd } from "../../core/store/journal.ts";
import type { ReportOf } from "../../plugins/driver-messages.ts";
import type { Params, Session } from "../../plugins/session.ts";
import { printable } from "../../plugins/stderr.ts";
import type { DriverRequest } from "../../ports/driver.ts";
import type { Logs } from "./logs.ts";

export interface Stop {
  readonly cause: "stopped" | "timedout" | "lapsed";
  readonly graceMs: number;
}

export type Timer = "timeout" | "lease" | "retry" | "job";

/** An attempt, from its launch or recovery until the plug-in has forgotten it. */
export interface Attempt {
  readonly key: string;
  readonly id: TaskId;
  readonly attempt: number;
  readonly journal: JournalStarting;
  readonly directory: string;
  readonly logs: Logs;
  readonly hasSecrets: boolean;
  /** False if the values to mask are no longer known. */
  readonly canMask: boolean;
  /** The functions that cancel the timers that are set. */
  readonly timers: Map<Timer, () => void>;
  /** Present until it is sent, which happens once. From then on, the command may be running. */
  unsent?: DriverRequest | undefined;
  /** The process whose notifications count. */
  heardFrom?: Session;
  /** The process that has confirmed that it has the attempt. */
  confirmedBy?: Session;
  /** Calls about one attempt never overlap. */
  isCalling?: boolean;
  /** The error with which the plug-in answered `start`. */
  refusal?: string;
  /** The plug-in has promised that the attempt never starts. */
  isNeverStarted?: boolean;
  startedAt?: number;
  /** `startedAt` can also come from the task's record. */
  isStartReported?: boolean;
  stop?: Stop;
  stopSent?: Stop | undefined;
  /** Monotonic milliseconds. */
  leaseEnd?: number;
  leaseEndSent?: number | undefined;
  job: JobStatus;
  jobReported: JobStatus;
  end?: RunEnd;
  isAcknowledged?: boolean;
}

/** A deleted task's id can return with its idempotency key, so the time keeps the key unique. */
export function pluginKey(id: TaskId, attempt: number, { startedAt }: JournalStarting): string {
  return `${id}-${attempt}-${startedAt}`;
}

export function startParams(key: string, request: DriverRequest): Params {
  const { id, attempt, argv, directory, masked = [], input } = request;
  // PATH and HOME of this machine mean nothing on another one.
  const inherited = new Set(input?.inherited);
  const variables = Object.entries(request.environment).filter(([name]) => !inherited.has(name));
  return {
    key,
    task: id,
    attempt,
    type: input?.type ?? "",
    name: input?.name ?? null,
    argv,
    environment: Object.fromEntries(variables),
    secrets: masked,
    options: input?.options ?? {},
    resources: toResourcesView(input?.resources),
    directory,
    timeout_ms: request.timeoutMs,
    kill_grace_ms: request.killGraceMs,
  };
}

const reasonCharactersMax = 500;

/** A time from a plug-in, whose clock may be off, moved to between the claim and now. */
export function plausibleTime({ journal }: Attempt, at: number | undefined, now: number): number {
  return Math.min(Math.max(at ?? now, journal.startedAt), now);
}

/** `report.reason` must be masked already. */
export function endOf(attempt: Attempt, report: ReportOf<"ended">, now: number): RunEnd {
  const { exit_code: exitCode, signal } = report;
  const at = Math.max(plausibleTime(attempt, report.at, now), attempt.startedAt ?? 0);
  // The plug-in cannot know why it was told to stop, and the node does not know why else it would.
  const cause = report.cause === "stopped" ? (attempt.stop?.cause ?? "lost") : report.cause;
  const unasked = report.cause === "stopped" && attempt.stop === undefined;
  const reason =
    printable((report.reason ?? "").slice(0, reasonCharactersMax)) ||
    (unasked ? "the plug-in reports that the command was stopped" : defaultReasons[cause]);
  return {
    cause,
    at,
    ...(exitCode !== undefined && { exitCode }),
    ...(signal !== undefined && { signal }),
    ...(reason !== undefined && { reason }),
  };
}

const defaultReasons: Partial<Record<RunEnd["cause"], string>> = {
  lapsed: "it was killed because its lease expired",
  lost: "the plug-in does not know how the command ended",
  unstartable: "the plug-in could not start the command",
};
