import { type LeftOut, missing, omitted } from "../../core/backup/backup.ts";
import { currentValue } from "../../core/backup/restored.ts";
import { cleanupId, cleanupRecord } from "../../core/cleanup/cleanup-record.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { valueIn } from "../../core/named/named.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { quorum } from "../../core/register/value.ts";
import { runRecords } from "../../core/schedule/runs.ts";
import { unended } from "../../core/spec/dependency.ts";
import { errorMessage } from "../base/session.ts";
import { outboxRecords } from "../groups/advancer.ts";
import type { InputsDeps } from "../groups/inputs.ts";
import type { MemberStates } from "../query/member-states.ts";
import type { CleanupIndex } from "../replica/cleanup-index.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { AntiEntropy } from "../replication/anti-entropy.ts";

export interface SnapshotDeps extends InputsDeps {
  readonly named: NamedIndex;
  readonly gone: GoneNumbers;
  readonly memberStates: MemberStates;
  readonly cleanupIndex: CleanupIndex;
  readonly antiEntropy: AntiEntropy;
}

/** The cluster at one moment. Ended tasks are only named, because their records are on disk. */
export interface Snapshot {
  readonly at: number;
  readonly named: readonly TaskRecord[];
  readonly ended: Set<TaskId>;
  readonly unfinished: Map<TaskId, TaskRecord>;
  readonly leftOut: LeftOut[];
}

const syncTriesMax = 3;

/**
 * A replica can be behind on one record and current on another, so a group may have counted an end
 * that this node has not seen. A second sync therefore follows the moment, and fills such gaps.
 */
export async function takeSnapshot(deps: SnapshotDeps): Promise<Snapshot> {
  const { rows } = deps.replica;
  const unsynced = await syncWithAll(deps);
  const named = deps.named.records();
  const at = deps.ports.clock.now();
  const roots = rows.buckets().flatMap((each) => Array.from(rows.topLevel(each), ({ id }) => id));
  const open = [...rows.bucket("open"), ...rows.bucket("claimed")];
  const moment = new Map(open.flatMap(({ record }) => (record ? [[record.id, record]] : [])));
  const leftOut = unsyncedNodes(deps, new Set([...unsynced, ...(await syncWithAll(deps))]));
  const snapshot: Snapshot = { at, named, ended: new Set(), unfinished: new Map(), leftOut };
  select(deps, snapshot, roots, moment);
  await addUncreated(deps, snapshot);
  return snapshot;
}

/** Returns the other nodes that this one could not sync with. */
export async function syncWithAll({
  members,
  options,
  antiEntropy,
}: Pick<SnapshotDeps, "members" | "options" | "antiEntropy">): Promise<readonly NodeId[]> {
  const others = members.all().filter(({ member, status }) => {
    return status !== "retired" && member.id !== options.nodeId;
  });
  const failed = others.map(async ({ member: { id } }) => {
    for (let tries = 0; tries < syncTriesMax && members.isAlive(id); tries += 1) {
      if (await antiEntropy.syncWith(id)) return [];
    }
    return [id];
  });
  return (await Promise.all(failed)).flat();
}

function unsyncedNodes({ members }: SnapshotDeps, nodes: ReadonlySet<NodeId>): LeftOut[] {
  const names = Array.from(nodes, members.nameOf);
  if (names.length === 0) return [];
  const voters = members
    .all()
    .filter(({ member, status }) => status !== "retired" && !members.sleeps(member.id));
  const synced = voters.filter(({ member }) => !nodes.has(member.id));
  const what = `any changes that are only on ${names.join(", ")}, which could not be reached`;
  return [synced.length < quorum(voters.length) ? missing(what) : omitted(what)];
}

/** Chooses the tasks of the moment, and a later version of those that others know to have ended. */
function select(
  { replica, memberStates }: SnapshotDeps,
  { ended, unfinished, leftOut }: Snapshot,
  roots: readonly TaskId[],
  moment: ReadonlyMap<TaskId, TaskRecord>,
): void {
  const { rows } = replica;
  const released = new Set<TaskId>();
  const awaited: TaskId[] = [];
  for (const { decided } of moment.values()) {
    for (const { id, ended: how } of decided.spec.after ?? []) {
      if (how === undefined) awaited.push(id);
      else released.add(id);
    }
  }

  function visit(id: TaskId, isCounted: boolean): void {
    const row = rows.get(id);
    if (ended.has(id) || unfinished.has(id)) return;
    const hasEnded = row !== undefined && row.finishedAt > 0;
    const isOver = hasEnded && (isCounted || released.has(id) || !moment.has(id));
    const record = isOver ? undefined : (moment.get(id) ?? row?.record);
    if (isOver) ended.add(id);
    else if (record === undefined) return;
    else unfinished.set(id, record);
    if (isCounted && record?.forced === false) leftOut.push(missing(`the end of the task ${id}`));
    visitMembers(id, record);
  }

  function visitMembers(group: TaskId, record: TaskRecord | undefined): void {
    const members = rows.membersOf(group);
    if (members.length === 0) return;
    const progress = record?.decided.spec.progress;
    const active = new Set(progress?.active.map((each) => memberStates.idOf(progress, each)));
    const launchedAt = record === undefined ? Infinity : (progress?.launchedAt ?? 0);
    for (const { id, createdAt, finishedAt } of members) {
      // A group can end without waiting for a member on a lost node.
      const isCounted = record === undefined ? finishedAt > 0 : !active.has(id);
      if (createdAt <= launchedAt) visit(id, isCounted);
    }
  }

  for (const id of roots) visit(id, false);
  for (const id of rows.groups()) {
    if (rows.get(id) === undefined && !replica.removed.has(id)) visitMembers(id, undefined);
  }
  for (const id of awaited) visit(id, false);
}

/** Adds the members, runs and cleanups that are decided, but whose records this node lacks. */
async function addUncreated(deps: SnapshotDeps, snapshot: Snapshot): Promise<void> {
  const { ports, replica, gone, cleanupIndex } = deps;
  const { ended, unfinished, named, leftOut } = snapshot;
  function add(first: TaskRecord): void {
    const { id } = first;
    if (ended.has(id) || unfinished.has(id) || gone.has(first) || replica.removed.has(id)) return;
    const row = replica.rows.get(id);
    if (row !== undefined && row.finishedAt > 0) ended.add(id);
    else unfinished.set(id, row?.record ?? first);
  }
  for (const record of named) {
    const { outbox } = valueIn(record, "schedule") ?? {};
    const name = record.decided.spec.named?.name ?? "";
    if (outbox !== undefined) runRecords(ports.hash, name, outbox).forEach(add);
  }
  const owing = await ports.store.getMany(
    "task",
    [...cleanupIndex.owed].filter((id) => ended.has(id)),
  );
  for (const record of [...unfinished.values(), ...owing.flatMap((each) => each ?? [])]) {
    const value = currentValue(record);
    if (value.phase !== "CLAIMED" && value.cleanup !== undefined) {
      const { cleanup, ...rest } = value;
      add(cleanupRecord(ports.hash, record, cleanup));
      // The new cluster has no tombstone of a deleted cleanup, and would run it again.
      if (value.phase === "OPEN" && !has(snapshot, cleanupId(ports.hash, cleanup)))
        unfinished.set(record.id, { ...record, decided: { ...record.decided, value: rest } });
    }
    if (absentMembers(deps, snapshot, record).length > 0) {
      await deps.plans
        .of(record.decided.spec)
        .then(async (plan) => (await outboxRecords(deps, record, plan)).forEach(add))
        .catch((error: unknown) =>
          leftOut.push(missing(`members of ${record.id}: ${errorMessage(error)}`)),
        );
    }
  }
  for (const record of unfinished.values()) leftOut.push(...brokenLinks(deps, snapshot, record));
}

function has({ ended, unfinished }: Snapshot, id: TaskId): boolean {
  return ended.has(id) || unfinished.has(id);
}

function absentMembers({ memberStates }: SnapshotDeps, snapshot: Snapshot, group: TaskRecord) {
  const { progress } = group.decided.spec;
  const ids = progress?.active.map((member) => memberStates.idOf(progress, member)) ?? [];
  return ids.filter((id) => !has(snapshot, id));
}

/** The tasks that a restored record would wait for in vain. */
function brokenLinks(
  deps: SnapshotDeps,
  snapshot: Snapshot,
  record: TaskRecord,
): readonly LeftOut[] {
  if (record.forced) return [];
  const dependencies = unended(record.decided.spec).filter(({ id }) => !has(snapshot, id));
  return [...absentMembers(deps, snapshot, record), ...dependencies.map(({ id }) => id)].map((id) =>
    missing(`the task ${id}, which ${record.id} waits for`),
  );
}
