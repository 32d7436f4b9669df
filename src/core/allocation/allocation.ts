import type { Resources } from "../resources/resources.ts";
import { rfc3339 } from "../rfc3339.ts";

/** One `[allocations.NAME]` table. */
export interface AllocationConfig extends Omit<Offer, "name" | "capacity"> {
  readonly driverOptions: Readonly<Record<string, string>>;
  /** Of each job. */
  readonly resources: Resources;
  readonly idleTimeoutMs: number;
  readonly graceMs?: number;
  /** Starts Blanket on a compute host. */
  readonly command?: readonly string[];
}

/** The kind of temporary node that an allocation can borrow. */
export interface Offer {
  readonly name: string;
  readonly driver: string;
  readonly nodesMax: number;
  readonly wallTimeMs: number;
  /** Of each node, like `tags` and `capacity`. */
  readonly slots: number;
  readonly tags: readonly string[];
  readonly capacity: Resources;
}

/** The task that starts one of those nodes. */
interface AllocationJob {
  readonly type: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly driver?: string;
  readonly driverOptions?: Readonly<Record<string, string>>;
  readonly resources?: Resources;
}

export interface Allocation extends Offer {
  readonly job: AllocationJob;
}

/** Gossiped, so that every node can explain a waiting task. */
export interface AllocationStatus extends Offer {
  /** Jobs whose nodes have not joined yet. */
  readonly pending: number;
  readonly running: number;
  /** Why the oldest pending job has not started. */
  readonly waitingFor?: string;
  /** Why the last job failed or ran no task. */
  readonly problem?: string;
  /** No job is submitted before this time, in unix milliseconds. */
  readonly retryAt?: number;
}

export function toAllocationView(status: AllocationStatus) {
  const { name, driver, nodesMax, wallTimeMs, slots, tags, pending, running, retryAt } = status;
  return {
    name,
    driver,
    maxNodes: nodesMax,
    wallTime: wallTimeMs / 1_000,
    slots,
    tags,
    pending,
    running,
    waitingFor: status.waitingFor ?? null,
    problem: status.problem ?? null,
    retryAt: retryAt === undefined ? null : rfc3339(retryAt),
  };
}

export type AllocationView = Readonly<ReturnType<typeof toAllocationView>>;

/** The label of an allocation's jobs, whose value is its name. */
export const allocationLabel = "allocation";

export function jobName(allocation: string): string {
  return `allocation-${allocation}`;
}

/** The label alone is not enough, because people also use it for their projects. */
export function isAllocationJob(task: {
  readonly name?: string;
  readonly labels?: Readonly<Record<string, string>>;
}): boolean {
  const allocation = task.labels?.[allocationLabel];
  return allocation !== undefined && task.name === jobName(allocation);
}

export function allocationTag(name: string): string {
  return `allocation:${name}`;
}

/** The number of characters of its job's id in a node's name. */
export const jobIdCharacters = 8;

/** The name links a temporary node to the job that started it. */
export function borrowedNodeName(allocation: string, job: string): string {
  return `${allocation}-${job.slice(0, jobIdCharacters)}`;
}
