import { sameData } from "../../../src/core/compare.ts";
import type { TaskId } from "../../../src/core/ids.ts";
import { hasTags } from "../../../src/core/placement/eligible.ts";
import { bottleneckOf } from "../../../src/core/placement/fair-share.ts";
import { type TaskRecord, votersOf } from "../../../src/core/record/record.ts";
import type { Cluster } from "../cluster.ts";
import type { Machine } from "../host/machine.ts";

/** Returns what is wrong if the machine starts this task now. */
export type ShareRule = (machine: Machine, id: TaskId) => string | undefined;

/**
 * A node must not keep passing over an owner who runs nothing (I38). A start counts only if nothing
 * but fair share can have kept the node from claiming the other owner's task. That takes a cluster
 * of one machine: beside others, a node also waits for its rank, and fences types.
 */
export function createShareRule(cluster: Cluster): ShareRule {
  /** They start from zero with a new daemon, and with each vote on a task of the waiting owner. */
  const passes = new Map<string, number>();

  return (machine, id) => {
    if (cluster.machines.length > 1) return undefined;
    const started = machine.disk().get("task", id);
    const winner = started?.decided.spec.owner;
    if (winner === undefined || started.decided.spec.driver !== undefined) return undefined;
    const records = machine
      .disk()
      .rows("task")
      .flatMap(([, record]) => (record.decided.spec.type === "" ? [] : record));
    if (records.filter(isUnfinished).some(hasOwnOrder)) return undefined;
    for (const [owner, owned] of Map.groupBy(records, (record) => ownerOf(machine, record))) {
      const open = owned.filter(isUnfinished);
      if (owner === winner || !open.every((each) => isIdle(machine, each, started))) continue;
      const waiting = open.find((each) => isPlain(each) && mayClaim(machine, each, started));
      if (waiting === undefined) continue;
      const key = [machine.daemons(), winner, waiting.id, votesOn(machine, owned)].join();
      const count = (passes.get(key) ?? 0) + 1;
      passes.set(key, count);
      // Every slot may have been claimed already, and again while the node reloaded its queues.
      if (count > 2 * machine.slots + 1)
        return `it passes over ${waiting.id} of ${owner}, who runs nothing, ${count} times (I38)`;
    }
    return undefined;
  };
}

function isUnfinished({ decided }: TaskRecord): boolean {
  return decided.value.phase !== "CLOSED";
}

/** Gangs go by age, a pool has its own shares, and resources may be kept for a large task. */
function hasOwnOrder({ decided: { spec } }: TaskRecord): boolean {
  return [spec.member?.gang, bottleneckOf(spec), spec.resources].some((each) => each !== undefined);
}

function ownerOf(machine: Machine, { decided: { spec } }: TaskRecord): string {
  const parent = machine.disk().get("task", spec.member?.group ?? spec.cleanupOf?.id ?? "");
  return parent === undefined ? (spec.owner ?? spec.submittedBy) : ownerOf(machine, parent);
}

function voteOn({ disk }: Machine, { id, decided }: TaskRecord) {
  return disk().get("register", `${id}/${decided.epoch}`);
}

/** A number that changes with each proposal or decision about these tasks. */
function votesOn(machine: Machine, records: readonly TaskRecord[]): number {
  return records.reduce(
    (sum, each) => sum + each.decided.value.seq + (voteOn(machine, each)?.promised.round ?? 0),
    0,
  );
}

/** No proposal for it is under way here, and it has the voters that have just decided a claim. */
function isIdle(machine: Machine, record: TaskRecord, started: TaskRecord): boolean {
  const { id, decided, forced, removed } = record;
  const vote = voteOn(machine, record);
  if (vote === undefined || forced || removed || decided.value.phase !== "OPEN") return false;
  const disk = machine.disk();
  if (disk.wasDamaged("task", id) || disk.wasDamaged("register", `${id}/${vote.epoch}`))
    return false;
  return (
    sameData(vote.promised, vote.acceptedBallot) &&
    sameData(vote.accepted, decided.value) &&
    sameData(votersOf(record), votersOf(started))
  );
}

/** It needs only a slot, and nothing was ever decided about it. */
function isPlain({ decided: { spec, value } }: TaskRecord): boolean {
  const { notBefore, expires, after, member, array, workflow, schedule, driver } = spec;
  const extras = [notBefore, expires, after, member, array, workflow, schedule, driver];
  return value.seq === 0 && !value.paused && extras.every((field) => field === undefined);
}

/** Whether the machine could have given the slot of `started` to `waiting`. */
function mayClaim(machine: Machine, waiting: TaskRecord, started: TaskRecord): boolean {
  const { priority, type, tags } = waiting.decided.spec;
  const isAble = machine.types.includes(type) && hasTags(tags, new Set(machine.tags));
  return isAble && priority >= started.decided.spec.priority;
}
