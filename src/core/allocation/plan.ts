import { backoffMs } from "../backoff.ts";
import { formatDuration } from "../duration.ts";
import { userTags } from "../features.ts";
import type { TaskId } from "../ids.ts";
import type { GpuOptions } from "../resources/gpu-options.ts";
import { countThatFit } from "../resources/room.ts";
import { isGangMember } from "../spec/kinds.ts";
import type { TaskSpec } from "../spec/spec.ts";
import type { AllocationStatus, Offer } from "./allocation.ts";
import { usableMs } from "./wall-time.ts";

// Decides how many jobs an allocation should have (docs/batch-systems.md#borrowing-whole-nodes).

type Wanted = Pick<TaskSpec, "tags" | "resources" | "requires" | "driver"> & GpuOptions;

/** A node needs time to start and to sync before it can take a task. */
const startupMsMax = 30_000;

/** The longest timeout that a new node of the allocation is sure to accept. */
function timeoutMsMax({ wallTimeMs }: Pick<Offer, "wallTimeMs">): number {
  return usableMs(wallTimeMs) - Math.min(startupMsMax, Math.ceil(wallTimeMs / 10));
}

/** How many such tasks one node runs at once, whatever their timeout. 0 if it runs none. */
export function tasksPerNode(offer: Offer, task: Wanted): number {
  // A compute host may lack the driver, and one node is of no use to a gang.
  if (task.driver !== undefined || isGangMember(task)) return 0;
  if (!userTags(task.tags).every((tag) => offer.tags.includes(tag))) return 0;
  const room = { capacity: offer.capacity, used: {} };
  return Math.min(offer.slots, countThatFit(task, room));
}

/** A new node also takes a task without a timeout, which has 0. */
export function fitsWallTime(offer: Offer, timeoutMs: number): boolean {
  return timeoutMs <= timeoutMsMax(offer);
}

/** One of an allocation's jobs. Times are unix milliseconds. */
export interface Job {
  readonly id: TaskId;
  readonly createdAt: number;
  /**
   * - `queued`: its command has not started
   * - `starting`: its node has not joined yet
   * - `joined`: its node has joined, and may have left again
   */
  readonly phase: "queued" | "starting" | "joined" | "cancelling" | "ended";
  readonly endedAt?: number;
  readonly hasWorked: boolean;
  /** It was cancelled, which is not a failure of the allocation. */
  readonly isCancelled?: boolean;
  /** Its node left without an error. */
  readonly hasSucceeded?: boolean;
}

interface Backoff {
  readonly failures: number;
  /** The job that failed last. */
  readonly job: TaskId;
  readonly until: number;
}

export const jobBackoffMs = { first: 10_000, max: 30 * 60_000 };
/** Jobs that were submitted this close together were for the same tasks. One may get them all. */
const sameRoundMs = 2_000;

/** Counts the jobs that ended without running a task since the last one that ran any. */
export function backoffOf(jobs: readonly Job[]): Backoff | undefined {
  const workedAt = Math.max(...jobs.filter((job) => job.hasWorked).map((job) => job.createdAt));
  const failed = jobs
    .filter(({ phase, hasWorked, isCancelled }) => phase === "ended" && !hasWorked && !isCancelled)
    .filter(({ createdAt }) => createdAt > workedAt + sameRoundMs)
    .toSorted((a, b) => (a.endedAt ?? 0) - (b.endedAt ?? 0));
  const last = failed.at(-1);
  if (last === undefined) return undefined;
  const starts = failed.map(({ createdAt }) => createdAt).toSorted((a, b) => a - b);
  const failures = starts.filter((at, n) => at - (starts[n - 1] ?? -Infinity) > sameRoundMs).length;
  // One round of idle nodes is no failure if a node beside them took the work. More are, because
  // they suggest waiting tasks that such nodes cannot run.
  if (failures === 1 && failed.every((job) => isSpare(job, jobs))) return undefined;
  const until = (last.endedAt ?? 0) + backoffMs(jobBackoffMs, failures - 1);
  return { failures, job: last.id, until };
}

function isSpare({ hasSucceeded, createdAt }: Job, jobs: readonly Job[]): boolean {
  const wasWorking = ({ hasWorked, endedAt = Infinity }: Job) => hasWorked && endedAt > createdAt;
  return hasSucceeded === true && jobs.some(wasWorking);
}

export interface Situation {
  readonly nodesMax: number;
  readonly jobs: readonly Job[];
  /** The nodes that the waiting tasks would fill, once for each recent look, newest last. */
  readonly demand: readonly number[];
  /** `probe` allows one job at a time, until one has run a task. */
  readonly pace: "full" | "probe" | "wait";
}

/** A task that is still waiting at this many looks in a row has found no free worker. */
const looksToGrow = 3;
/** A queued job loses its place if it is cancelled, so it outlasts a short lull. */
export const looksToShrink = 10;

export function planJobs({ nodesMax, jobs, demand, pace }: Situation): {
  readonly submit: number;
  readonly cancel: readonly TaskId[];
} {
  const open = jobs.filter(({ phase }) => phase !== "ended");
  const pending = open.filter(isPending);
  const surplus = demand.length < looksToShrink ? 0 : pending.length - Math.max(...demand);
  const cancel = pending
    .filter(({ phase }) => phase === "queued")
    .toSorted((a, b) => b.createdAt - a.createdAt)
    .slice(0, Math.max(0, surplus));
  const needed = demand.length < looksToGrow ? 0 : Math.min(...demand.slice(-looksToGrow));
  const untried = open.filter(({ hasWorked }) => !hasWorked).length;
  const allowed = { full: nodesMax, probe: 1 - untried, wait: 0 }[pace];
  const submit = Math.min(needed - pending.length, nodesMax - open.length, allowed);
  return { submit: Math.max(0, submit), cancel: cancel.map(({ id }) => id) };
}

export function isPending({ phase }: Job): boolean {
  return phase === "queued" || phase === "starting";
}

/** What the allocation does for a waiting task. Undefined if its nodes could not run the task. */
export function describeAllocation(
  status: AllocationStatus,
  task: Wanted,
  timeoutMs: number,
  now: number,
): string | undefined {
  if (tasksPerNode(status, task) === 0) return undefined;
  const { name, pending, running, nodesMax, waitingFor, problem, retryAt = 0 } = status;
  const subject = `the allocation ${name}`;
  if (!fitsWallTime(status, timeoutMs)) {
    const most = formatDuration(timeoutMsMax(status));
    return `${subject} takes timeouts up to ${most}, and the task's timeout is ${formatDuration(timeoutMs)}`;
  }
  if (pending > 0) {
    const nodes = pending === 1 ? "1 node" : `${pending} nodes`;
    return `${subject} has requested ${nodes}${waitingFor === undefined ? "" : ` (${waitingFor})`}`;
  }
  if (running >= nodesMax) return `${subject} is at its max_nodes of ${nodesMax}`;
  if (problem === undefined) return `${subject} can add a node`;
  const when = retryAt > now ? `tries again in ${formatDuration(retryAt - now)}` : "is failing";
  return `${subject} ${when}: ${problem}`;
}
