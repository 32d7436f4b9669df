import { BlanketError } from "../../core/errors.ts";
import { votersOf } from "../../core/record/record.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Runs } from "../execution/runs.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import type { Lookup } from "../replication/lookup.ts";
import type { Collector } from "../retention/collect.ts";
import { deleteFilesFirst } from "../retention/free-space.ts";
import type { StoreGuard } from "./store-guard.ts";

export interface RemoveOnFullDiskDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
  readonly members: Members;
  readonly runs: Runs;
  readonly collector: Collector;
  readonly lookup: Lookup;
  readonly storeGuard: StoreGuard;
}

/**
 * Calls `remove`. If the disk is too full to store the removal, deletes the task's files, reopens
 * the store and calls it again.
 * @throws STORE_UNAVAILABLE if the disk is still full
 */
export async function removeEvenOnFullDisk<T>(
  deps: RemoveOnFullDiskDeps,
  idOrPrefix: string,
  isForced: boolean,
  remove: () => Promise<T>,
): Promise<T> {
  const { storeGuard, replica, members } = deps;
  try {
    return await remove();
  } catch (error) {
    if (!isStoreFailure(error) || !storeGuard.isDiskFull()) throw error;
    await storeGuard.attemptDone();
    const id = await deps.lookup.id(idOrPrefix);
    const record = replica.live(id)?.working;
    // Without a quorum the removal would be refused even with free space.
    const isUndecided =
      record !== undefined && members.whyUndecided(votersOf(record)) !== undefined;
    if (isUndecided && !isForced) throw error;
    await deleteFilesFirst(deps, id);
  }
  await storeGuard.retryNow();
  return remove().catch((error: unknown) => {
    if (!isStoreFailure(error)) throw error;
    const message = `the task's files on this node are deleted, but its record is not: ${error.message}`;
    throw new BlanketError(error.code, message, error.details, error);
  });
}

function isStoreFailure(error: unknown): error is BlanketError {
  return error instanceof BlanketError && error.code === "STORE_UNAVAILABLE";
}
