// Tells the planner which nodes may take a task, and which of them it prefers.

import { retryYieldMs, yieldsRetry } from "../../core/health/retry-order.ts";
import type { NodeId } from "../../core/ids.ts";
import { largeBlobs } from "../../core/output/large-files.ts";
import { needsGpus } from "../../core/placement/eligible.ts";
import type { Action, Terms } from "../../core/placement/plan.ts";
import type { WaitingTask } from "../../core/placement/ready-queue.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isInputFile } from "../../core/spec/group-files.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { requiredDirectory } from "../../core/task/sealed-environment.ts";
import { type WallTimeDeps, whyOutlastsNode } from "../execution/wall-time.ts";
import { withOwnFiles } from "../health/explain-health.ts";
import type { Gangs, Vacancies } from "../query/gangs.ts";
import { type ClaimOrderDeps, handoverWaitOf, sleeperWaitOf } from "./claim-order.ts";
import { includesPart, type Part } from "./expectations.ts";
import type { Handovers } from "./overdue.ts";
import { timeLimitOf } from "./time-limit.ts";

export interface TermsDeps extends ClaimOrderDeps, WallTimeDeps {
  readonly gangs: Gangs;
  readonly handovers: Handovers;
}

export interface Situation {
  /** The nodes that can run the tasks of its queue. */
  readonly nodes: readonly NodeId[];
  /** Since this node first planned it. */
  readonly waitedMs: number;
  readonly passedOver: readonly Part[];
  /** The node that gets the task if it has room, whatever its load. */
  readonly home: NodeId | undefined;
  /** Set to learn whether the task could start, if its pool granted it a permit. */
  readonly assumesPermits?: boolean;
}

const noVacancies: Vacancies = { members: [], nodes: [], hasBegun: false };

export function termsOf(
  deps: TermsDeps,
  task: WaitingTask,
  record: TaskRecord,
  situation: Situation,
): Terms {
  const { nodes, passedOver, home } = situation;
  const { members } = deps;
  const { spec } = record.decided;
  const failedOn = deps.health.failedNodes.of(record);
  const willing = withOwnFiles(deps, record, nodes).filter(
    (node) => !endsSooner(deps, record, node),
  );
  const gang =
    task.gang && (deps.gangs.vacanciesOf(task.gang, situation.assumesPermits) ?? noVacancies);
  // The other members wait already.
  const waitedMs = gang?.hasBegun ? Infinity : situation.waitedMs;
  const sleeperWaitMs = sleeperWaitOf(deps, task, nodes);
  // A gang may need every node.
  const mayYield = gang === undefined && waitedMs < retryYieldMs;
  const closed = deps.handovers.closedNodes(task, nodes);
  const isTooEarlyFor = (node: NodeId): boolean =>
    closed.includes(node) ||
    (mayYield && yieldsRetry(node, willing, failedOn)) ||
    (waitedMs < sleeperWaitMs && members.sleeps(node));
  const ruledOut =
    waitedMs < handoverWaitOf(deps, task)
      ? nodes
      : nodes.filter(
          (node) =>
            gang?.nodes.includes(node) === false || isTooEarlyFor(node) || !willing.includes(node),
        );
  const canPreempt = !isCleanupOfVictim(deps, spec);
  const skips = (node: NodeId, action: Action): boolean =>
    ruledOut.includes(node) ||
    (action === "stop" && !canPreempt) ||
    includesPart(passedOver, { node, action });
  const first = home ?? homeOf(deps, record);
  const doubtsAbout = (node: NodeId): number =>
    failedOn.filter((each) => each === node).length +
    Number(members.find(node)?.status === "suspect") +
    Number(sleeperWaitMs > 0 && members.sleeps(node));
  // Origins that each took their own GPU task would not pack them.
  const prefersOrigin = !needsGpus(spec) || hasLargeFiles(deps, spec);
  return {
    nodes,
    limit: timeLimitOf(deps, spec),
    count: gang && Math.max(1, gang.members.length),
    skips: ruledOut.length + passedOver.length > 0 || !canPreempt ? skips : undefined,
    penalty: (node) => 2 * doubtsAbout(node) + Number(node !== first),
    preferred: prefersOrigin ? (task.fast ?? record.origin) : undefined,
  };
}

/**
 * Whether a task should start where it was submitted. A GPU task does so only if it would fail on a
 * node that lacks its directory.
 */
export function staysAtOrigin(deps: TermsDeps, spec: TaskSpec): boolean {
  if (!needsGpus(spec)) return spec.cwd !== undefined || hasLargeFiles(deps, spec);
  return spec.cwd !== undefined && requiredDirectory(spec) === undefined;
}

/** An origin that cannot run a task with large files names the node to which it has sent them. */
function homeOf(deps: TermsDeps, { decided: { spec }, origin, fast }: TaskRecord) {
  if (!staysAtOrigin(deps, spec)) return undefined;
  return spec.cwd === undefined ? (fast ?? origin) : origin;
}

/** A list of inputs counts as large, because only the nodes that have it know its size. */
export function hasLargeFiles({ options }: TermsDeps, { files }: TaskSpec): boolean {
  if (files.length === 0) return false;
  if (files.some((file) => file.isList && isInputFile(file))) return true;
  return largeBlobs(files, options.largeBytes).length > 0;
}

/** This node does not queue the tasks that would outlast it. */
function endsSooner(deps: TermsDeps, record: TaskRecord, node: NodeId): boolean {
  return node !== deps.options.nodeId && whyOutlastsNode(deps, record, node) !== undefined;
}

/** The next victim would need a cleanup too, and so on without end. */
export function isCleanupOfVictim(
  { replica }: Pick<TermsDeps, "replica">,
  { cleanupOf }: TaskSpec,
): boolean {
  return (cleanupOf && replica.live(cleanupOf.id)?.working.decided.spec.preemptible) === true;
}
