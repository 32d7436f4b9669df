import type { WorkerId } from "./ids.ts";

/** A worker that outlives its node's restart: one added with `blanket worker -d`. */
export interface StoredWorker {
  readonly id: WorkerId;
  readonly tags: readonly string[];
  readonly paused: boolean;
  /** Unix milliseconds. */
  readonly createdAt: number;
}

/** All that a worker can be doing. */
export const workerStates = ["idle", "running", "paused", "stopping"] as const;

/** What a worker is doing. `stopping` and `paused` ones finish their task and take no other. */
export type WorkerState = (typeof workerStates)[number];

/** A worker (a slot with tags) as REST answers it. */
export interface WorkerView {
  readonly id: string;
  readonly node: string;
  readonly tags: readonly string[];
  readonly state: WorkerState;
  /** The task it runs. */
  readonly task: string | null;
  /** Process id of its node's daemon, as the original has it. */
  readonly pid: number;
  readonly startedTs: number;
  readonly startedAt: string;
  /**
   * `node`: made by the node's slots; `added`: by a user; `attached`: lives as long as a
   * connection; `external`: a program elsewhere that asks for tasks and runs them itself.
   */
  readonly kind: "node" | "added" | "attached" | "external";
}

/** What `blanket worker` can do to workers that are there. */
export const workerChanges = ["pause", "resume", "restart", "drain"] as const;
