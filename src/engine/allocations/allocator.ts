import {
  type Allocation,
  allocationLabel,
  type AllocationStatus,
  jobName,
} from "../../core/allocation/allocation.ts";
import {
  backoffOf,
  jobBackoffMs,
  isPending,
  looksToShrink,
  planJobs,
  type Situation,
} from "../../core/allocation/plan.ts";
import { backoffMs } from "../../core/backoff.ts";
import { sameData } from "../../core/compare.ts";
import type { TaskId } from "../../core/ids.ts";
import { statedReason } from "../../core/task/state.ts";
import { createPeriodic, type Loop } from "../base/lifecycle.ts";
import { errorMessage, startsFrom } from "../base/session.ts";
import { joinTokenOf } from "../membership/join-token.ts";
import type { Announce } from "../membership/membership-loop.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import type { Submitter } from "../submission/submit.ts";
import type { TaskActions } from "../tasks/task-actions.ts";
import { type DemandDeps, measureDemand } from "./demand.ts";
import { jobsOf, type SeenJob } from "./jobs.ts";
import { type ReaperDeps, removeTemporary } from "./reaper.ts";

interface AllocatorDeps extends DemandDeps, ReaperDeps {
  readonly submitter: Submitter;
  readonly taskActions: TaskActions;
  readonly presenter: TaskPresenter;
  readonly announce: Announce;
}

const lookEveryMs = 500;
/** Reasons are gossiped with the node's description. */
const reasonCharactersMax = 300;

interface Trouble {
  readonly failures: number;
  readonly problem: string;
  /** Unix milliseconds. */
  readonly until: number;
  readonly job?: TaskId;
}

interface Tracked {
  readonly allocation: Allocation;
  demand: readonly number[];
  /** The last job could not be submitted. */
  refusal: Trouble | undefined;
  /** The last job ended without running a task. */
  failure: Trouble | undefined;
  sharedToken: string | undefined;
}

/**
 * Submits the jobs that start temporary nodes while tasks wait for them. A job is an ordinary task.
 * @see docs/batch-systems.md#borrowing-whole-nodes
 */
export function createAllocator(deps: AllocatorDeps, allocations: readonly Allocation[]): Loop {
  const { clock, log } = deps.ports;
  // Earlier failures do not count, because the config may have been fixed since.
  const since = clock.now();
  const all = allocations.map((allocation): Tracked => {
    return {
      allocation,
      demand: [],
      refusal: undefined,
      failure: undefined,
      sharedToken: undefined,
    };
  });
  return createPeriodic(clock, lookEveryMs, () =>
    look(deps, all, since).catch((error: unknown) =>
      log.warn("could not update the allocations", { reason: errorMessage(error) }),
    ),
  );
}

async function look(deps: AllocatorDeps, all: readonly Tracked[], since: number): Promise<void> {
  const { session } = deps;
  if (startsFrom(session) === undefined || session.isSyncing) return;
  const seen = all.map((tracked) => ({ tracked, jobs: jobsOf(deps, tracked.allocation.name) }));
  for (const { tracked, jobs } of seen) {
    for (const { phase, node } of jobs) {
      if (phase === "ended" && node?.status === "dead") removeTemporary(deps, node.member);
    }
    await noteFailure(
      deps,
      tracked,
      jobs.filter(({ endedAt = since }) => endedAt >= since),
    );
  }
  const demand = measureDemand(
    deps,
    seen.map(({ tracked, jobs }) => ({
      offer: tracked.allocation,
      nodes: supplyOf(deps, tracked, jobs),
    })),
  );
  for (const [index, { tracked, jobs }] of seen.entries()) {
    tracked.demand = [...tracked.demand, demand[index] ?? 0].slice(-looksToShrink);
    await adjust(deps, tracked, jobs);
  }
  const statuses = seen.map(({ tracked, jobs }) => statusOf(deps, tracked, jobs));
  if (sameData(statuses, session.allocations)) return;
  session.allocations = statuses;
  deps.announce();
}

async function noteFailure(
  deps: AllocatorDeps,
  tracked: Tracked,
  jobs: readonly SeenJob[],
): Promise<void> {
  const backoff = backoffOf(jobs);
  if (backoff?.job === tracked.failure?.job) return;
  tracked.failure = backoff && { ...backoff, problem: await describeFailure(deps, backoff.job) };
  if (tracked.failure === undefined) return;
  const { name: allocation } = tracked.allocation;
  deps.ports.log.warn("an allocation ran no task", { allocation, reason: tracked.failure.problem });
}

async function describeFailure({ replica, presenter }: AllocatorDeps, id: TaskId): Promise<string> {
  const record = await replica.fetch(id);
  const task = record && presenter.show(record);
  const short = id.slice(0, 8);
  if (task === undefined || task.state === "SUCCESS") {
    return `the node of its last job ran no task (blanket logs ${short})`;
  }
  const cause = statedReason(task) || `exit code ${task.exitCode ?? "unknown"}`;
  return `its last job ended as ${task.state}: ${clipped(cause)} (blanket logs ${short})`;
}

function clipped(reason: string): string {
  return reason.slice(0, reasonCharactersMax).toWellFormed().replace(/\.$/, "");
}

function paceOf({ ports, session }: AllocatorDeps, tracked: Tracked): Situation["pace"] {
  const trouble = tracked.refusal ?? tracked.failure;
  // Such a node would not start the job.
  if (session.isCordoned || session.isShortOfSpace) return "wait";
  if (ports.clock.now() < (trouble?.until ?? 0)) return "wait";
  return trouble === undefined ? "full" : "probe";
}

/** An allocation that is full or failing leaves the other tasks to the next one. */
function supplyOf(deps: AllocatorDeps, tracked: Tracked, jobs: readonly SeenJob[]): number {
  const pending = jobs.filter(isPending).length;
  const free = tracked.allocation.nodesMax - jobs.filter(({ phase }) => phase === "joined").length;
  return Math.min(free, { full: free, probe: pending || 1, wait: pending }[paceOf(deps, tracked)]);
}

async function adjust(
  deps: AllocatorDeps,
  tracked: Tracked,
  jobs: readonly SeenJob[],
): Promise<void> {
  const { ports, taskActions } = deps;
  const { allocation, demand } = tracked;
  const pace = paceOf(deps, tracked);
  const plan = planJobs({ nodesMax: allocation.nodesMax, jobs, demand, pace });
  for (const id of plan.cancel) {
    // This resolves only when the batch system has let go of the job.
    taskActions.cancel(id).catch((error: unknown) => {
      ports.log.warn("could not cancel an allocation", { task: id, reason: errorMessage(error) });
    });
  }
  if (plan.submit === 0 && (pace === "wait" || !jobs.some(isPending))) return;
  try {
    await shareToken(deps, tracked);
    for (let count = 0; count < plan.submit; count += 1) await submit(deps, allocation);
    tracked.refusal = undefined;
  } catch (error) {
    const failures = (tracked.refusal?.failures ?? 0) + 1;
    const problem = `its job cannot be submitted: ${clipped(errorMessage(error))}`;
    const until = ports.clock.now() + backoffMs(jobBackoffMs, failures - 1);
    tracked.refusal = { failures, problem, until };
    ports.log.warn("could not request a node", { allocation: allocation.name, reason: problem });
  }
}

/** The secret may be rotated, or this node may get another port, while a job is queued. */
async function shareToken(deps: AllocatorDeps, tracked: Tracked): Promise<void> {
  const token = joinTokenOf(deps);
  if (token === tracked.sharedToken && tracked.refusal === undefined && !tracked.failure) return;
  await deps.ports.shareJoinToken?.(tracked.allocation.name, token);
  tracked.sharedToken = token;
}

async function submit(deps: AllocatorDeps, { name, job, wallTimeMs }: Allocation): Promise<void> {
  const submission = {
    ...job,
    name: jobName(name),
    labels: { [allocationLabel]: name },
    tags: [`node:${deps.options.name}`],
    files: [],
    timeoutMs: wallTimeMs,
    onLost: "hold",
    retries: 0,
  } as const;
  await deps.submitter.submit(submission, `allocation ${name}`);
}

function statusOf(
  { replica, presenter }: AllocatorDeps,
  tracked: Tracked,
  jobs: readonly SeenJob[],
): AllocationStatus {
  const { job: _job, ...offer } = tracked.allocation;
  const oldest = jobs.find(({ phase }) => phase === "queued");
  const record = oldest && replica.live(oldest.id)?.published;
  const task = record && presenter.show(record);
  const waitingFor = task?.reason;
  const trouble = tracked.refusal ?? tracked.failure;
  return {
    ...offer,
    pending: jobs.filter(isPending).length,
    running: jobs.filter(({ phase }) => phase === "joined").length,
    ...(waitingFor ? { waitingFor: clipped(waitingFor) } : {}),
    ...(trouble && { problem: trouble.problem, retryAt: Math.round(trouble.until) }),
  };
}
