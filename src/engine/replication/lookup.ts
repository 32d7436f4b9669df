import { BlanketError } from "../../core/errors.ts";
import { isTaskIdPrefix, type TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { EngineOptions } from "../base/ports.ts";
import { assertLoaded, storeUnavailable, type Session } from "../base/session.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import type { Merger } from "./merge-records.ts";

interface LookupDeps {
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly merger: Merger;
}

/** How long to wait for peers to find a task that this node does not know. */
const peerTimeoutMs = 300;

/** Finds a task by its id or a unique prefix, on this node or on another. */
export interface Lookup {
  /**
   * Queries the peers before it reports a task as unknown, because a task that another node has
   * just accepted may not have arrived yet.
   * @throws TASK_UNKNOWN, ID_AMBIGUOUS, NODE_SYNCING, STORE_UNAVAILABLE
   */
  id(idOrPrefix: string): Promise<TaskId>;
  /** @throws the same errors as `id`, and RECORD_DAMAGED */
  record(idOrPrefix: string): Promise<TaskRecord>;
}

export function createLookup(deps: LookupDeps): Lookup {
  return {
    id: (idOrPrefix) => lookUp(deps, idOrPrefix),
    record: (idOrPrefix) => findRecord(deps, idOrPrefix),
  };
}

async function lookUp(deps: LookupDeps, idOrPrefix: string): Promise<TaskId> {
  assertLoaded(deps);
  const { replica, session, options, members } = deps;
  // While a key's task is being written to replace a pending submission, neither is indexed.
  const task = replica.live(idOrPrefix as TaskId);
  if (task !== undefined && task.published === undefined) await task.committed;
  try {
    return replica.resolve(idOrPrefix);
  } catch (error) {
    const isUnknown = error instanceof BlanketError && error.code === "TASK_UNKNOWN";
    const hasAllTasks = members.isAlone() && !session.isSyncing;
    if (!isUnknown || !isTaskIdPrefix(idOrPrefix.toLowerCase()) || hasAllTasks) throw error;
    // A task that was being written when the store failed may reappear after the reload.
    if (session.phase === "storeless") throw storeUnavailable(options, session);
    await deps.merger.merge(await findOnPeers(deps, idOrPrefix.toLowerCase()));
    if (!session.isSyncing || replica.rows.byPrefix(idOrPrefix, 1).length > 0) {
      return replica.resolve(idOrPrefix);
    }
    throw new BlanketError(
      "NODE_SYNCING",
      `${options.name} has just joined and is still syncing tasks; try again in a moment.`,
      { id: idOrPrefix },
      error,
    );
  }
}

async function findRecord(deps: LookupDeps, idOrPrefix: string): Promise<TaskRecord> {
  const record = await deps.replica.fetch(await lookUp(deps, idOrPrefix));
  if (record !== undefined) return record;
  throw new BlanketError("TASK_UNKNOWN", `task ${idOrPrefix} no longer exists.`, {
    id: idOrPrefix,
  });
}

async function findOnPeers(
  { members }: LookupDeps,
  prefix: string,
): Promise<readonly TaskRecord[]> {
  const responses = await Promise.all(
    members.others().map((node) => members.rpc.call(node, { kind: "find", prefix }, peerTimeoutMs)),
  );
  return responses.flatMap((response) => (response?.kind === "records" ? response.records : []));
}
