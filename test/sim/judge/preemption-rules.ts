import type { TaskId } from "../../../src/core/ids.ts";
import type { TaskRecord } from "../../../src/core/record/record.ts";
import type { Machine } from "../host/machine.ts";
import type { SeenRun, TaskBook } from "./task-facts.ts";
import type { Votes } from "./votes.ts";

/** Returns what is wrong with the records of a batch that has reached the machine's disk. */
export type PreemptionRule = (
  machine: Machine,
  records: readonly TaskRecord[],
) => string | undefined;

/** Checks I44, and that a preemption uses no retry. Notes each mark in its run. */
export function createPreemptionRule(tasks: TaskBook, votes: Votes): PreemptionRule {
  /** The highest of each ordinary task, because a node may not have seen the last edit. */
  const priorities = new Map<TaskId, number>();
  /** Of each preemptible task. A group's member has none. */
  const sweepers = new Map<TaskId, string | undefined>();
  const cancelled = new Set<TaskId>();
  /** At any time, because a mark can reach the disk together with the end of its drain. */
  const drained = new Set<Machine>();

  function markFault(machine: Machine, { id, preemption, started, decided: { spec } }: TaskRecord) {
    if (preemption === undefined) return undefined;
    const { attempt, by, drain } = preemption;
    const run = tasks
      .of(id)
      .runs.findLast((each) => each.attempt === attempt && each.machine === machine);
    if (run === undefined || run.preemptedBy !== undefined) return undefined;
    run.preemptedBy = by;
    if (!spec.preemptible) return `${id} is preempted, and has not agreed (I44)`;
    if (drain !== undefined)
      return drained.has(machine) ? undefined : `${id} is preempted, but not drained (I44)`;
    const ranMs = machine.clock.now() - (started[attempt]?.at ?? Infinity);
    const isOwn = spec.owner !== undefined && sweepers.get(by) === spec.owner;
    if (ranMs >= (spec.timeoutMsMax ?? Infinity) && !isOwn) return undefined;
    const priority = priorities.get(by);
    if (priority === undefined) return `${id} is preempted for ${by}, which is not ordinary (I44)`;
    if (priority >= spec.priority) return undefined;
    return `${id} is preempted for ${by}, which has a lower priority (I44)`;
  }

  function retryFault({ id, preemption, decided: { spec, value } }: TaskRecord) {
    if (preemption === undefined || cancelled.has(id) || votes.isForgotten(id)) return undefined;
    if (value.phase !== "CLOSED" || value.why !== "done" || !value.outcome?.exitCode)
      return undefined;
    const tries = tasks.of(id).runs.filter((run) => !wasPreempted(run)).length;
    if (tries >= spec.retry.attempts) return undefined;
    return `${id} fails after ${tries} tries, so its preemption has used a retry (I45)`;
  }

  return (machine, records) => {
    if (machine.disk().get("meta", "draining") === 1) drained.add(machine);
    for (const { id, decided } of records) {
      const { priority, preemptible } = decided.spec;
      if (preemptible) sweepers.set(id, decided.spec.owner);
      else priorities.set(id, Math.max(priority, priorities.get(id) ?? priority));
      if (decided.value.stop) cancelled.add(id);
    }
    return records
      .map((record) => markFault(machine, record) ?? retryFault(record))
      .find((fault) => fault !== undefined);
  };
}

/** Its node had stored the mark, and the command has really ended after the signal. */
export function wasPreempted({ preemptedBy, end }: SeenRun): boolean {
  return preemptedBy !== undefined && end !== "cut" && end?.cause === "stopped";
}
