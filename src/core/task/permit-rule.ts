import { isGroup } from "../spec/kinds.ts";
import type { PoolRule } from "../spec/pool-rule.ts";
import type { TaskSpec } from "../spec/spec.ts";
import { typeKeyOf } from "../spec/submitted-file.ts";

/** Follows a workflow's name in that of the pool that limits its runs. */
export const runsPoolSuffix = ".max_runs";

export function runsRule(workflow: string, limit: number | undefined): PoolRule | undefined {
  return limit === undefined ? undefined : { pool: workflow + runsPoolSuffix, limit };
}

/** The pool from which the task itself needs a permit. A group's own table is for its members. */
export function permitRule(spec: TaskSpec): PoolRule | undefined {
  if (!isGroup(spec)) return spec.concurrency;
  return spec.array === undefined ? runsRule(typeKeyOf(spec), spec.workflow?.maxRuns) : undefined;
}
