// Chooses the version of a task's type that agrees with what the task copied at submission.

import type { TaskSpec } from "../../core/spec/spec.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import { typeToRun } from "../../core/task-type/run-variables.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import { outdatedKeys } from "../../core/task/from-type.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Replica } from "../replica/replica.ts";
import type { TypeVersions } from "../replica/type-versions.ts";

interface FittingVersionDeps {
  readonly ports: Pick<EnginePorts, "types">;
  readonly replica: Replica;
  readonly typeVersions: TypeVersions;
}

/**
 * `current` if it agrees with the task, or else the newest earlier version that does. If this node
 * has none, the result has a `refusal`.
 */
export function fittingVersion(
  deps: FittingVersionDeps,
  task: TaskSpec,
  current: TypeEntry,
  workerTags: readonly string[],
): { readonly entry: TypeEntry; readonly refusal?: string } {
  const spec = isSubmittedType(task.type) ? undefined : submittedSpec(deps, task);
  if (spec === undefined) return { entry: current };
  const keysIn = (entry: TypeEntry | undefined) => {
    const type = entry?.type && typeToRun(entry.type, spec);
    return type && !type.steps ? outdatedKeys(spec, type, workerTags) : undefined;
  };
  const keys = keysIn(current) ?? [];
  if (keys.length === 0) return { entry: current };
  for (const version of deps.typeVersions.versionsOf(task.type)) {
    const entry = deps.ports.types.lookup(task.type, version);
    if (entry && keysIn(entry)?.length === 0) return { entry };
  }
  const refusal = `its task type ${task.type} has changed its ${keys.join(" and ")} since the submission, and this node lacks the earlier version; a retry takes the new one.`;
  return { entry: current, refusal };
}

/** A cleanup has the values of its task, and an array's member those of its group. */
function submittedSpec({ replica }: FittingVersionDeps, task: TaskSpec): TaskSpec | undefined {
  const spec = task.cleanupOf ? replica.rows.get(task.cleanupOf.id)?.record?.decided.spec : task;
  if (spec?.member === undefined || spec.member.step !== undefined) return spec;
  const fromType = replica.rows.get(spec.member.group)?.record?.decided.spec.fromType;
  return fromType ? { ...spec, fromType } : spec;
}
