import type { NodeId } from "../ids.ts";
import type { TaskRecord } from "../record/record.ts";
import { finalOutcome } from "../task/late-outcome.ts";
import { currentPreemption } from "../task/preemption.ts";
import { isFinal, taskState, type TaskState } from "../task/state.ts";
import type { TaskEvent } from "./event.ts";

/**
 * The events, in order, for the change from `before` to `record`. Replication may skip intermediate
 * states but never a final one: a task that is first seen after it has ended yields both
 * `task:created` and `task:ended`.
 */
export function taskEvents(
  before: TaskRecord | undefined,
  record: TaskRecord,
  now: number,
  nameOf: (id: NodeId) => string,
): readonly TaskEvent[] {
  const state = stateAt(record, now);
  const names = namesFor(before, record, state, now);
  if (names.length === 0) return [];
  const { value, spec } = record.decided;
  const outcome = finalOutcome(record);
  const owner = value.phase === "CLAIMED" || value.phase === "CLOSED" ? value.owner : undefined;
  const facts = {
    id: record.id,
    type: spec.type,
    state,
    parent: spec.member?.group ?? null,
    node: owner === undefined ? null : nameOf(owner),
    attempt: value.n,
    exitCode: outcome?.exitCode ?? null,
    signal: outcome?.signal ?? null,
  };
  return names.map((event) => ({ event, ...facts, ...preemptionOf(record) }));
}

function preemptionOf(record: TaskRecord): Pick<TaskEvent, "preemptedBy" | "preemptedByDrain"> {
  const preemption = currentPreemption(record);
  if (preemption === undefined || record.decided.value.phase === "CLOSED") return {};
  const { by, drain } = preemption;
  return drain === undefined ? { preemptedBy: by } : { preemptedByDrain: drain };
}

function namesFor(
  before: TaskRecord | undefined,
  record: TaskRecord,
  state: TaskState,
  now: number,
): readonly TaskEvent["event"][] {
  const names: TaskEvent["event"][] = [];
  const stateBefore = before === undefined ? undefined : stateAt(before, now);
  if (before === undefined) names.push("task:created");
  if (isFinal(state)) {
    if (state !== stateBefore) names.push("task:ended");
  } else if (before !== undefined && (state !== stateBefore || hasAdvanced(before, record))) {
    names.push("task:changed");
  }
  if (record.removed && before?.removed !== true) names.push("task:removed");
  return names;
}

/** Whether the task has another attempt, job status or preemption, or the group has advanced. */
function hasAdvanced({ decided: old, job, preemption }: TaskRecord, record: TaskRecord): boolean {
  const { spec, value } = record.decided;
  if (old.value.n !== value.n || job?.change !== record.job?.change) return true;
  if (preemption?.attempt !== record.preemption?.attempt) return true;
  return old.spec.progress !== spec.progress && old.value.rev !== value.rev;
}

/** Assumes that all nodes are reachable, because reachability is not a task event. */
function stateAt(record: TaskRecord, now: number): TaskState {
  return taskState(record, { now, time: () => now });
}
