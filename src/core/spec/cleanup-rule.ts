import type { NodeId, TaskId } from "../ids.ts";

/** The part of `[cleanup]` that is copied at submission. The command is read when it starts. */
export type CleanupRule = {
  /** Only an attempt that saved a checkpoint is cleaned up. */
  readonly fromCheckpoint: boolean;
};

/** Marks a task as the cleanup of an attempt. */
export type CleanupOf = {
  readonly id: TaskId;
  /** Of that task. An idempotency key gives successive tasks the same id. */
  readonly createdAt: number;
  readonly attempt: number;
  readonly node: NodeId;
};
