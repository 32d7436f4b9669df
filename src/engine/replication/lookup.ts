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

/** How long the others are asked about a task that is unknown here. */
const askMsMax = 300;

/** Finds a task by its id or a unique prefix, on this node or on another. */
export interface Lookup {
  /** @throws TASK_UNKNOWN, ID_AMBIGUOUS, NODE_SYNCING, STORE_UNAVAILABLE */
  id(idOrPrefix: string): Promise<TaskId>;
  /** @throws as `id`, and RECORD_DAMAGED */
  record(idOrPrefix: string): Promise<TaskRecord>;
}

export function createLookup(deps: LookupDeps): Lookup {
  return {
    id: (idOrPrefix) => lookUp(deps, idOrPrefix),
    record: (idOrPrefix) => findRecord(deps, idOrPrefix),
  };
}

/**
 * The one task whose id begins so. What another node has accepted a moment ago may not have come
 * here yet: before it is called unknown the others are asked.
 * @throws TASK_UNKNOWN, ID_AMBIGUOUS, NODE_SYNCING, STORE_UNAVAILABLE
 */
async function lookUp(deps: LookupDeps, idOrPrefix: string): Promise<TaskId> {
  assertLoaded(deps);
  const { replica, session, options, members } = deps;
  // A submission that waited for its key is in no list while the key's task comes to disk.
  const task = replica.live(idOrPrefix as TaskId);
  if (task !== undefined && task.published === undefined) await task.committed;
  try {
    return replica.resolve(idOrPrefix);
  } catch (error) {
    const isUnknown = error instanceof BlanketError && error.code === "TASK_UNKNOWN";
    const isAllThereIs = members.isAlone() && !session.isSyncing;
    if (!isUnknown || !isTaskIdPrefix(idOrPrefix.toLowerCase()) || isAllThereIs) throw error;
    // What was on its way to disk when the store failed is known again once that is read.
    if (session.phase === "storeless") throw storeUnavailable(options, session);
    await deps.merger.merge(await askOthers(deps, idOrPrefix.toLowerCase()));
    if (!session.isSyncing || replica.rows.byPrefix(idOrPrefix, 1).length > 0) {
      return replica.resolve(idOrPrefix);
    }
    throw new BlanketError(
      "NODE_SYNCING",
      `${options.name} has just joined and does not know all tasks yet; try again in a moment.`,
      { id: idOrPrefix },
      error,
    );
  }
}

/** The record of that task. @throws as `lookUp`, and RECORD_DAMAGED */
async function findRecord(deps: LookupDeps, idOrPrefix: string): Promise<TaskRecord> {
  const record = await deps.replica.fetch(await lookUp(deps, idOrPrefix));
  if (record !== undefined) return record;
  throw new BlanketError("TASK_UNKNOWN", `the task ${idOrPrefix} is not here any more.`, {
    id: idOrPrefix,
  });
}

async function askOthers({ members }: LookupDeps, prefix: string): Promise<readonly TaskRecord[]> {
  const answers = await Promise.all(
    members.others().map((node) => members.rpc.call(node, { kind: "find", prefix }, askMsMax)),
  );
  return answers.flatMap((answer) => (answer?.kind === "records" ? answer.records : []));
}
