import { BlanketError, undefinedIf } from "../../core/errors.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import { traitsOf } from "../../core/record/kind.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { specHash } from "../../core/spec/spec.ts";
import { createKeyedQueue } from "../base/keyed-queue.ts";
import { assertReady, type Session } from "../base/session.ts";
import { isStranded, takeOver } from "../consensus/take-over.ts";
import type { Votes } from "../consensus/votes.ts";
import type { Picker } from "../dispatch/picker.ts";
import { callNode } from "../membership/call-node.ts";
import type { Members } from "../membership/members.ts";
import type { AntiEntropy } from "../replication/anti-entropy.ts";
import type { Plans, PlansDeps } from "./plans.ts";
import { knownProgress, type KnownProgressDeps } from "./retry/known-progress.ts";

interface TaskTakeoverDeps extends PlansDeps, KnownProgressDeps {
  readonly session: Session;
  readonly votes: Votes;
  readonly picker: Picker;
  readonly plans: Plans;
  readonly antiEntropy: AntiEntropy;
}

/**
 * Gives a new voter to tasks whose quorum was permanently removed. What only the removed nodes knew
 * is lost, such as a claim, so an operator must ask for it. @see docs/protocol.md#recovery
 */
export interface TaskTakeover {
  /**
   * Has one node take over a batch of the unfinished tasks, or else the ended group `id`.
   * @throws NODE_AWAY
   */
  request(id?: TaskId): Promise<void>;
  /** Serves such a request. */
  here(id?: TaskId): Promise<void>;
}

const batchMax = 2_000;
const requestMsMax = 25_000;

export function createTaskTakeover(deps: TaskTakeoverDeps): TaskTakeover {
  const { members, options } = deps;
  const queue = createKeyedQueue<"all">();
  const here = (id?: TaskId): Promise<void> => queue.run("all", () => takeOverBatch(deps, id));
  return {
    here,
    async request(id) {
      assertAllReachable(members);
      const first = members.firstOfAll() ?? options.nodeId;
      if (first === options.nodeId) return here(id);
      await callNode(deps, first, { kind: "take-over", ...(id && { id }) }, "done", requestMsMax);
      await deps.antiEntropy.syncWith(first);
    },
  };
}

/** Any member may know something newer about a stranded task. @throws NODE_AWAY */
export function assertAllReachable(members: Members, except: readonly NodeId[] = []): void {
  const away = members.all().flatMap(({ member: { id, name, temporary }, status }) => {
    const isExempt = status === "retired" || temporary !== undefined || except.includes(id);
    return isExempt || members.isAlive(id) ? [] : name;
  });
  if (away.length === 0) return;
  throw new BlanketError(
    "NODE_AWAY",
    `all remaining nodes must be running, and this node cannot reach ${away.join(" or ")}; start what still works, and pass the names of all others to \`blanket recover\`.`,
    { nodes: away },
  );
}

export function notInSync(): BlanketError {
  const message = "the remaining nodes are not in sync yet; try again in a moment.";
  return new BlanketError("NODE_SYNCING", message);
}

/** The unfinished tasks, including those that were given up. */
export function unfinishedTasks({ replica }: Pick<PlansDeps, "replica">): readonly TaskRecord[] {
  return [...replica.liveTasks()].flatMap(({ working, published }) => {
    const isOver = working.decided.value.phase === "CLOSED" || working.removed;
    return published === undefined || isOver || !traitsOf(working).isListed ? [] : working;
  });
}

async function takeOverBatch(deps: TaskTakeoverDeps, id: TaskId | undefined): Promise<void> {
  const { members, replica } = deps;
  assertReady(deps);
  assertAllReachable(members);
  const synced = await Promise.all(members.others().map(deps.antiEntropy.syncWith));
  if (
    synced.includes(false) ||
    deps.session.isSyncing ||
    !members.isFirstOfAll() ||
    !members.isListComplete()
  )
    throw notInSync();
  const records =
    id === undefined ? unfinishedTasks(deps) : [(await replica.fetch(id)) ?? []].flat();
  const stranded = records.filter((record) => isStranded(members, record)).slice(0, batchMax);
  await mapConcurrent(stranded, limits.bulkAtOnceMax, (record) => adopt(deps, record));
}

async function adopt(deps: TaskTakeoverDeps, { id, decided }: TaskRecord): Promise<void> {
  const { replica, ports, plans, picker } = deps;
  const plan =
    decided.spec.progress && (await plans.of(decided.spec).catch(undefinedIf("FILES_GONE")));
  const task = await replica.load(id);
  if (task === undefined) return;
  const { working } = task;
  const { spec: before, value: last } = working.decided;
  const progress =
    before.progress &&
    knownProgress(deps, working, before.progress, { plan: plan ?? [], isGivenUp: false });
  const spec = progress ? { ...before, progress } : before;
  const value = progress
    ? { ...last, rev: last.rev + 1, specHash: specHash(ports.hash, spec) }
    : last;
  const forced = working.forced || isDisowned(deps, working);
  await takeOver(deps, { ...working, forced, decided: { ...working.decided, spec, value } });
  picker.reconsider(id);
}

/** A member that its group no longer waits for. It has probably ended on a lost node. */
export function isDisowned(
  { replica, memberStates }: KnownProgressDeps,
  record: TaskRecord,
): boolean {
  const { member } = record.decided.spec;
  if (member === undefined) return false;
  const group = replica.live(member.group)?.working;
  const progress = group?.forced ? undefined : group?.decided.spec.progress;
  return !progress?.active.some(
    (active) => active[1] === record.seq && memberStates.idOf(progress, active) === record.id,
  );
}
