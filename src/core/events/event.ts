import type { TaskState } from "../task/state.ts";

/** The events that a reader can subscribe to. `gap` is always delivered in addition. */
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
  "node:waking",
  "worker:added",
  "worker:gone",
] as const;
export type EventName = (typeof eventNames)[number];

/** An event in the cluster, as observed by the node that reports it. */
export type ClusterEvent = TaskEvent | ProgressEvent | NodeEvent | WorkerEvent;

/** A task lifecycle event. Every final state is reported as `task:ended`. */
export interface TaskEvent {
  readonly event: "task:created" | "task:changed" | "task:ended" | "task:removed";
  readonly id: string;
  readonly type: string;
  readonly state: TaskState;
  /** The group, if the task is one of its members. */
  readonly parent: string | null;
  /** Name of the node that owns the task, or last owned it. */
  readonly node: string | null;
  /** The number of attempts so far. */
  readonly attempt: number;
  readonly exitCode: number | null;
  readonly signal: string | null;
  /** The task for which this attempt is being stopped, or was. */
  readonly preemptedBy?: string;
  /** The node for whose drain this attempt is being stopped, or was. */
  readonly preemptedByDrain?: string;
}

/** Progress reported by a running task. */
export interface ProgressEvent {
  readonly event: "task:progress";
  readonly id: string;
  /** 0 to 100. */
  readonly progress: number;
  readonly note: string | null;
  /** Set for a pack: the group whose counts have changed. */
  readonly parent?: string;
}

/** `node:joined` is also emitted when a node returns or refutes a suspicion. */
export interface NodeEvent {
  readonly event: "node:joined" | "node:suspect" | "node:dead" | "node:left" | "node:waking";
  readonly node: string;
}

/** `count` workers with these tags started or stopped accepting tasks. */
export interface WorkerEvent {
  readonly event: "worker:added" | "worker:gone";
  readonly node: string;
  readonly tags: readonly string[];
  readonly count: number;
}

/**
 * An event as users see it. `gap` means that events may have been missed, so the reader should list
 * the tasks again. `at` is when the reporting node learned of the event, in RFC 3339.
 */
export type EventView =
  | (ClusterEvent & { readonly at: string })
  | { readonly event: "gap"; readonly at: string };
