// Edits of a running task. They change only fields that do not decide what runs.

import { BlanketError } from "../../core/errors.ts";
import { amendFeature } from "../../core/features.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { isStopping } from "../../core/register/value.ts";
import { changedFields, editSpec, type TaskEdit } from "../../core/task/edit.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { TaskSpec } from "../../core/task/spec.ts";
import { ownState } from "../../core/task/state.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Run, Runs } from "../execution/runs.ts";
import { callNode } from "../membership/call-node.ts";
import { assertClusterSupports, assertNodeSupports } from "../membership/feature-gate.ts";
import type { Members } from "../membership/members.ts";

export interface RetimeDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly runs: Runs;
}

export interface AmendDeps extends RetimeDeps {
  readonly members: Members;
}

const amendable = ["name", "labels", "timeoutMs"];

export function isAmendment(edit: TaskEdit): boolean {
  const fields = changedFields(edit);
  return fields.length > 0 && fields.every((each) => amendable.includes(each));
}

/**
 * The spec of a claimed task with the edit applied.
 * @throws FEATURE_UNSUPPORTED, or TRANSITION_ILLEGAL if the task is being cancelled
 */
export function amendedSpec(deps: AmendDeps, record: TaskRecord, edit: TaskEdit): TaskSpec {
  const { id, decided } = record;
  if (isStopping(decided.value)) {
    throw new BlanketError(
      "TRANSITION_ILLEGAL",
      `${id} is being cancelled; pass the changes to \`blanket retry\`.`,
      { id, state: ownState(record) },
    );
  }
  // The type may have changed since the attempt started.
  if (edit.timeoutMs === null) {
    const message = `${id} is running, so its timeout cannot be cleared; give a duration, or 0 for none.`;
    throw new BlanketError("TRANSITION_ILLEGAL", message, { id, state: ownState(record) });
  }
  assertNodeSupports(deps, decided.spec);
  assertClusterSupports(deps, { requires: [amendFeature] }, "editing a running task");
  return editSpec(decided.spec, edit);
}

/** Asks the owner whether it can apply a new timeout. @throws FEATURE_UNSUPPORTED, NODE_AWAY */
export async function askOwner(deps: AmendDeps, owner: NodeId, id: TaskId): Promise<void> {
  if (owner === deps.options.nodeId) assertRetimable(deps, id);
  else await callNode(deps, owner, { kind: "retimable", id }, "done");
}

/** If a run is older than its timeout and grace together, the clock has jumped. */
function isInGrace({ startedAt, journal, timeoutMs = journal.timeoutMs }: Run, now: number) {
  if (startedAt === undefined || timeoutMs === 0) return false;
  const overMs = now - startedAt - timeoutMs;
  return overMs >= 0 && overMs <= journal.killGraceMs;
}

/** Runs on the task's owner. @throws FEATURE_UNSUPPORTED, TRANSITION_ILLEGAL */
export function assertRetimable({ runs, ports, options }: RetimeDeps, id: TaskId): void {
  for (const run of runs.ofTask(id)) {
    const { attempt, traits, journal } = run;
    if (traits.isLocal && isInGrace(run, ports.clock.now())) {
      const message = `${id} has reached its timeout and is being stopped; use \`blanket retry --timeout\` when it has ended.`;
      throw new BlanketError("TRANSITION_ILLEGAL", message, { id, state: "RUNNING" });
    }
    if (traits.isLocal && ports.runner.canRetime?.(id, attempt) !== false) continue;
    const why = traits.isLocal
      ? `it runs under the keeper of an older version on ${options.name}`
      : `that is not supported with ${journal.driver ?? "an external worker"}`;
    throw new BlanketError(
      "FEATURE_UNSUPPORTED",
      `the timeout of ${id} cannot change while it runs, because ${why}; cancel it, and use \`blanket retry --timeout\`.`,
      { id },
    );
  }
}
