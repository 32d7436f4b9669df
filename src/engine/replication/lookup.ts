import type { Viewpoint } from "../../core/access/owner.ts";
import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { findDependency } from "../../core/spec/dependency.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { assertLoaded, storeUnavailable, type Session } from "../base/session.ts";
import type { Following } from "../membership/following.ts";
import type { Members } from "../membership/members.ts";
import { fetchRecords } from "../membership/record-rpc.ts";
import type { Replica } from "../replica/replica.ts";
import { parseTaskReference, type TaskReference } from "../replica/resolve-id.ts";
import type { Merger } from "./merge-records.ts";

interface LookupDeps {
  readonly ports: Pick<EnginePorts, "hash" | "log">;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly merger: Merger;
  readonly following: Following;
}

/** How long to wait for peers to find a task that this node does not know. */
const peerTimeoutMs = 300;

/** Finds a task by its id, or by a unique prefix, name or key, on this node or on another. */
export interface Lookup {
  /**
   * Queries the peers before it reports a task as unknown, because a task that another node has
   * just accepted may not have arrived yet.
   * @throws TASK_UNKNOWN, ID_AMBIGUOUS, NODE_SYNCING, STORE_UNAVAILABLE
   */
  id(idOrPrefix: string, viewpoint?: Viewpoint): Promise<TaskId>;
  /**
   * With `types`, tasks of other types are treated as if they did not exist.
   * @throws the same errors as `id`, and RECORD_DAMAGED
   */
  record(idOrPrefix: string, types?: readonly string[]): Promise<TaskRecord>;
  /** Like `record`, but a name means the newest task of that name on any reachable node. */
  dependency(reference: string, viewpoint: Viewpoint): Promise<TaskRecord>;
}

export function createLookup(deps: LookupDeps): Lookup {
  return {
    id: (idOrPrefix, viewpoint = {}) => lookUp(deps, idOrPrefix, viewpoint),
    record: (idOrPrefix, types) => findRecord(deps, idOrPrefix, { types }),
    dependency: (reference, viewpoint) => findNewest(deps, reference, viewpoint),
  };
}

async function findNewest(
  deps: LookupDeps,
  text: string,
  viewpoint: Viewpoint,
): Promise<TaskRecord> {
  const find = () => findDependency(text, (one) => findRecord(deps, one, viewpoint));
  const known = await find();
  const reference = parseTaskReference(deps.ports.hash, text);
  const { name } = known.decided.spec;
  if (name === undefined || name !== reference.name || deps.members.isAlone()) return known;
  // Another node may have just accepted a newer task of that name.
  await deps.merger.merge(await findOnPeers(deps, reference));
  return find();
}

/** Does not wait for a batch: a client that saw the task end elsewhere may read its log here. */
async function lookUp(deps: LookupDeps, text: string, viewpoint: Viewpoint): Promise<TaskId> {
  const { replica, following, members, merger, ports } = deps;
  const id = await resolve(deps, text, viewpoint);
  const record = replica.live(id)?.published;
  if (record === undefined || !following.touch(record)) return id;
  const [voter] = members.quickestFirst(votersOf(record).filter(members.isAlive));
  if (voter === undefined) return id;
  const { records } = await fetchRecords(members.rpc, voter, [id], peerTimeoutMs);
  await merger
    .mergeWithoutWaiting(records)
    .catch((error: unknown) => ports.log.debug("could not refresh a task", { task: id, error }));
  return id;
}

async function resolve(
  deps: LookupDeps,
  idOrPrefix: string,
  viewpoint: Viewpoint,
): Promise<TaskId> {
  assertLoaded(deps);
  const { replica, session, options, members } = deps;
  const reference = {
    ...parseTaskReference(deps.ports.hash, idOrPrefix, viewpoint.account),
    ...viewpoint,
  };
  // While a key's task is being written to replace a pending submission, neither is indexed.
  const task = replica.live(reference.keyId ?? (idOrPrefix as TaskId));
  if (task !== undefined && task.published === undefined) await task.committed;
  try {
    return replica.resolve(reference);
  } catch (error) {
    const hasAllTasks = members.isAlone() && !session.isSyncing;
    if (!isUnknown(error) || idOrPrefix === "" || hasAllTasks) throw error;
  }
  // A task that was being written when the store failed may reappear after the reload.
  if (session.phase === "storeless") throw storeUnavailable(options, session);
  await deps.merger.merge(await findOnPeers(deps, reference));
  try {
    return replica.resolve(reference);
  } catch (error) {
    if (!isUnknown(error) || !session.isSyncing) throw error;
    throw new BlanketError(
      "NODE_SYNCING",
      `${options.name} has just joined and is still syncing tasks; try again in a moment.`,
      { id: idOrPrefix },
      error,
    );
  }
}

function isUnknown(error: unknown): boolean {
  return error instanceof BlanketError && error.code === "TASK_UNKNOWN";
}

async function findRecord(
  deps: LookupDeps,
  idOrPrefix: string,
  viewpoint: Viewpoint,
): Promise<TaskRecord> {
  const record = await deps.replica.fetch(await lookUp(deps, idOrPrefix, viewpoint));
  if (record !== undefined) return record;
  throw new BlanketError("TASK_UNKNOWN", `task ${idOrPrefix} no longer exists.`, {
    id: idOrPrefix,
  });
}

async function findOnPeers(
  { members }: LookupDeps,
  { prefix, name, keyId }: TaskReference,
): Promise<readonly TaskRecord[]> {
  const named = name === undefined ? {} : { name: name.slice(0, limits.nameBytesMax) };
  const prefixes = [prefix, keyId].filter((one) => one !== undefined);
  // The request needs a prefix, and no id starts with a dash.
  const requests = (prefixes.length === 0 ? ["-"] : prefixes).map(
    (one) => ({ kind: "find", prefix: one, ...named }) as const,
  );
  const responses = await Promise.all(
    members
      .others()
      .flatMap((node) => requests.map((request) => members.rpc.call(node, request, peerTimeoutMs))),
  );
  return responses.flatMap((response) => (response?.kind === "records" ? response.records : []));
}
