import type { WorkerId } from "./ids.ts";

/** A worker added with `blanket worker -d`, which survives a restart of its node. */
export interface StoredWorker {
  readonly id: WorkerId;
  readonly tags: readonly string[];
  readonly paused: boolean;
  /** Unix milliseconds. */
  readonly createdAt: number;
}

export const workerStates = ["idle", "running", "paused", "stopping"] as const;

/** A `stopping` or `paused` worker finishes its current task and accepts no new one. */
export type WorkerState = (typeof workerStates)[number];

/** A worker (a slot with tags) as the REST API returns it. */
export interface WorkerView {
  readonly id: string;
  readonly node: string;
  readonly tags: readonly string[];
  readonly state: WorkerState;
  /** It is `running`, and will be `paused` when its task ends. */
  readonly isPausing?: true;
  /** The id of the task that it is running. */
  readonly task: string | null;
  /** Process id of its node's daemon, for compatibility with the original Blanket. */
  readonly pid: number;
  readonly startedTs: number;
  readonly startedAt: string;
  /**
   * - `node`: one of the node's configured slots
   * - `added`: added by a user
   * - `attached`: exists for as long as a client's connection
   * - `external`: a separate program that polls for tasks and runs them itself
   */
  readonly kind: "node" | "added" | "attached" | "external";
}

/** The actions of `blanket worker` on existing workers. */
export const workerChanges = ["pause", "resume", "restart", "drain"] as const;
