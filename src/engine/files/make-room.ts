import { BlanketError } from "../../core/errors.ts";
import type { EnginePorts } from "../base/ports.ts";

/**
 * Deletes what this node can spare, until it can write `bytes` without being short of disk space.
 * Resolves with whether it can, and never rejects. Do not call it under a task's deletion lock.
 */
export type MakeRoom = (bytes: number) => Promise<boolean>;

export interface MakeRoomDeps {
  readonly ports: EnginePorts;
  readonly makeRoom: MakeRoom;
}

/** Makes room for a local write that `error` has refused, and returns whether any was freed. */
export async function makeRoomAfter(deps: MakeRoomDeps, error: unknown): Promise<boolean> {
  const { sizeBytes, freeBytes } = error instanceof BlanketError ? error.details : {};
  if (typeof sizeBytes !== "number" || freeBytes === undefined) return false;
  const before = deps.ports.files.spareBytes();
  await deps.makeRoom(sizeBytes);
  return deps.ports.files.spareBytes() > before;
}

/** Repeats a write that lacks room for as long as more can be freed. Its size may be unknown. */
export async function withRoom<T>(deps: MakeRoomDeps, write: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await write();
    } catch (error) {
      if (!(await makeRoomAfter(deps, error))) throw error;
    }
  }
}
