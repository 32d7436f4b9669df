import { BlanketError } from "../../core/errors.ts";
import { isTaskIdPrefix, type TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { assertLoaded, storeUnavailable, type EngineContext } from "../context.ts";
import { mergeRecords } from "./merge-records.ts";

/** How long the others are asked about a task that is unknown here. */
const askMsMax = 300;

/**
 * The one task whose id begins so. What another node has accepted a moment ago may not have come
 * here yet: before it is called unknown the others are asked.
 * @throws TASK_UNKNOWN, ID_AMBIGUOUS, NODE_SYNCING, STORE_UNAVAILABLE
 */
export async function lookUp(context: EngineContext, idOrPrefix: string): Promise<TaskId> {
  assertLoaded(context);
  const { replica, session, options, members } = context;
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
    await mergeRecords(context, await askOthers(context, idOrPrefix.toLowerCase()));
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
export async function findRecord(context: EngineContext, idOrPrefix: string): Promise<TaskRecord> {
  const record = await context.replica.fetch(await lookUp(context, idOrPrefix));
  if (record !== undefined) return record;
  throw new BlanketError("TASK_UNKNOWN", `the task ${idOrPrefix} is not here any more.`, {
    id: idOrPrefix,
  });
}

async function askOthers(
  { members }: EngineContext,
  prefix: string,
): Promise<readonly TaskRecord[]> {
  const answers = await Promise.all(
    members.others().map((node) => members.rpc.call(node, { kind: "find", prefix }, askMsMax)),
  );
  return answers.flatMap((answer) => (answer?.kind === "records" ? answer.records : []));
}
