import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import {
  type Fate,
  type FateView,
  type Recovery,
  recountDelayMs,
} from "../../core/membership/removal.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { sleep } from "../../core/sleep.ts";
import { isStranded } from "../consensus/take-over.ts";
import { isTemporary } from "../groups/availability.ts";
import type { KnownProgressDeps } from "../groups/retry/known-progress.ts";
import {
  assertAllReachable,
  isDisowned,
  notInSync,
  type TaskTakeover,
  unfinishedTasks,
} from "../groups/task-takeover.ts";
import { noteRemoval } from "../hours/handover.ts";
import { ownerAndVoters } from "../membership/find-former-node.ts";
import { hasQuorum, movableRecords } from "./held-votes.ts";
import { countTakeovers, previewRemoval, type RemovalDeps, willKeysMove } from "./removal.ts";

export interface RecoverDeps extends RemovalDeps, KnownProgressDeps {
  readonly taskTakeover: TaskTakeover;
}

/**
 * Permanently removes the nodes, and takes over the tasks that are stranded without them. It waits
 * for a limited time, and is safe to repeat. @throws NODE_AWAY, NODE_SYNCING
 */
export async function recover(
  deps: RecoverDeps,
  named: readonly NodeId[],
  isDryRun: boolean,
): Promise<Recovery> {
  const { members, ports } = deps;
  const unknown = unknownVoters(deps, named);
  const plan = await planRecovery(deps, [...named, ...unknown]);
  if (isDryRun) return plan;
  const deadline = ports.clock.monotonic() + limits.removalWaitMsMax;
  for (const id of named) noteRemoval(deps, id);
  for (const id of named) await deps.membership.retire(id);
  // A joining node may wait to sync with one of the named nodes, until that is removed.
  if (unknown.length > 0 && deps.session.isSyncing) throw notInSync();
  for (const id of unknown) await deps.membership.retire(id);
  for (;;) {
    if (unfinishedTasks(deps).some((task) => isStranded(members, task))) {
      // The other nodes may not have heard of the removal yet.
      await deps.taskTakeover.request().catch((error: unknown) => {
        if (!isTemporary(error)) throw error;
      });
    }
    const remaining = countRemaining(deps);
    const isOver = ports.clock.monotonic() >= deadline || deps.session.phase !== "ready";
    if (remaining === 0 || isOver) return { ...plan, remaining };
    await sleep(ports.clock, recountDelayMs(remaining));
  }
}

/**
 * The unknown voters and owners of the records that have no quorum. All remaining nodes are running
 * and none has heard of them, so they are lost too, and the operator has no name for them.
 */
function unknownVoters(deps: RecoverDeps, lost: readonly NodeId[]): readonly NodeId[] {
  const { members } = deps;
  const unknown = Array.from(deps.replica.liveTasks(), ({ working }) => working)
    .filter((record) => record.decided.value.phase !== "CLOSED" && !record.removed)
    .filter((record) => !hasQuorum(votersOf(record), members.isAlive))
    .flatMap(ownerAndVoters)
    .filter((id) => members.find(id) === undefined && !lost.includes(id));
  if (unknown.length === 0) return [];
  assertAllReachable(members, lost);
  if (!members.isListComplete()) throw notInSync();
  return [...new Set(unknown)];
}

async function planRecovery(deps: RecoverDeps, lost: readonly NodeId[]): Promise<Recovery> {
  const { members } = deps;
  const isGone = (id: NodeId): boolean => lost.includes(id) || members.isRetired(id);
  const nodes = lost.filter((id) => !members.isRetired(id));
  const {
    strandedRecords: records,
    pinned,
    filesLost,
    dataLost,
  } = await previewRemoval(deps, nodes);
  const tasks = unfinishedTasks(deps).filter(({ forced }) => !forced);
  if (records > 0 || tasks.some((task) => !hasQuorum(votersOf(task), members.isAlive))) {
    assertAllReachable(members, lost);
  }
  const byFate = Map.groupBy(tasks, (task) => fateOf(deps, task, isGone));
  function view(fate: Fate): FateView {
    const those = byFate.get(fate) ?? [];
    return {
      count: those.length,
      ids: those.slice(0, limits.strandedNamedMax).map(({ id }) => id),
    };
  }
  return {
    nodes: nodes.map(members.nameOf),
    running: view("running"),
    waiting: view("waiting"),
    rerun: view("rerun"),
    givenUp: view("givenUp"),
    records,
    pinned,
    filesLost,
    ...(dataLost && { dataLost }),
    remaining: tasks.length - (byFate.get(undefined)?.length ?? 0) + records,
  };
}

function fateOf(
  deps: RecoverDeps,
  task: TaskRecord,
  isGone: (id: NodeId) => boolean,
): Fate | undefined {
  const { value, spec } = task.decided;
  const isDecidable = hasQuorum(votersOf(task), (id) => !isGone(id));
  if (!isDecidable && isDisowned(deps, task)) return "givenUp";
  if (value.phase === "CLAIMED" && isGone(value.owner))
    return spec.onLost === "rerun" && !value.stop ? "rerun" : "givenUp";
  if (isDecidable) return undefined;
  return value.phase === "CLAIMED" || spec.progress !== undefined ? "running" : "waiting";
}

function countRemaining(deps: RecoverDeps): number {
  const { members } = deps;
  const removed = members.all().flatMap(({ member: { id } }) => (members.isRetired(id) ? id : []));
  const unsettled = unfinishedTasks(deps).filter((task) => {
    const { value } = task.decided;
    return (
      isStranded(members, task) || (value.phase === "CLAIMED" && members.isRetired(value.owner))
    );
  });
  return (
    unsettled.length +
    movableRecords(deps, new Set(removed)).length +
    countTakeovers(deps) +
    Number(removed.some((id) => willKeysMove(deps, id)))
  );
}
