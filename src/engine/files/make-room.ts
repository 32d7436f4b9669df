/**
 * Deletes what this node can spare, until it can write `bytes` without being short of disk space.
 * Resolves with whether it can, and never rejects. Do not call it under a task's deletion lock.
 */
export type MakeRoom = (bytes: number) => Promise<boolean>;
