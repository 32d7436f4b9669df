import type { TaskState } from "../task/state.ts";

/** Everything that an event can be about; `gap` comes beside them, whatever was asked for. */
export const eventNames = [
  "task:created",
  "task:changed",
  "task:progress",
  "task:ended",
  "task:removed",
  "node:joined",
  "node:suspect",
  "node:dead",
  "node:left",
  "worker:added",
  "worker:gone",
] as const;
/** A member of {@link eventNames}. */
export type EventName = (typeof eventNames)[number];

/** Something that has happened in the cluster, as the node that tells it came to know it. */
export type ClusterEvent = TaskEvent | ProgressEvent | NodeEvent | WorkerEvent;

/** What became of a task. `task:ended` tells each final state. */
export interface TaskEvent {
  readonly event: "task:created" | "task:changed" | "task:ended" | "task:removed";
  readonly id: string;
  readonly type: string;
  readonly state: TaskState;
  /** Name of the node that has the task, or had it last. */
  readonly node: string | null;
  /** Attempts so far. */
  readonly attempt: number;
  readonly exitCode: number | null;
  readonly signal: string | null;
}

/** How far a running task says it is. */
export interface ProgressEvent {
  readonly event: "task:progress";
  readonly id: string;
  /** 0 to 100. */
  readonly progress: number;
  readonly note: string | null;
}

/** `node:joined` is also told of a node that is there again, or was suspected without reason. */
export interface NodeEvent {
  readonly event: "node:joined" | "node:suspect" | "node:dead" | "node:left";
  readonly node: string;
}

/** So many workers with these tags take tasks from now on, or no longer. */
export interface WorkerEvent {
  readonly event: "worker:added" | "worker:gone";
  readonly node: string;
  readonly tags: readonly string[];
  readonly count: number;
}

/**
 * An event as users see it, or that some may be missing: whoever needs them lists tasks anew. `at`
 * is RFC 3339: when the node that tells it came to know it.
 */
export type EventView =
  | (ClusterEvent & { readonly at: string })
  | { readonly event: "gap"; readonly at: string };
