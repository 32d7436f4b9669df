// Which pool a task is in, and which part of it.

import { canonicalText } from "../canonical.ts";
import { BlanketError } from "../errors.ts";
import type { Hash } from "../ids.ts";
import { limits } from "../limits.ts";
import { isGroup } from "../spec/kinds.ts";
import type { PoolRule } from "../spec/pool-rule.ts";
import { type TaskSpec, withRequirements } from "../spec/spec.ts";
import { runVariables } from "../task-type/run-variables.ts";
import type { TaskType } from "../task-type/task-type.ts";
import type { TypeEntry } from "../task-type/type-entry.ts";
import { runsRule } from "../task/permit-rule.ts";
import type { Pool } from "./pool.ts";

export function validTypes(entries: readonly TypeEntry[]): readonly TaskType[] {
  return entries.flatMap(({ type }) => type ?? []);
}

/** The `[concurrency]` tables of a type and of its steps. */
export function rulesOf(type: TaskType): readonly PoolRule[] {
  const ofSteps = (type.steps ?? []).map(({ work }) =>
    work.kind === "inline" ? ruleOf(work.type) : work.overrides.concurrency,
  );
  return [ruleOf(type), runsRule(type.name, type.maxRuns), ...ofSteps].filter(
    (rule) => rule !== undefined,
  );
}

/** The type's table, with the default that counts for a task that leaves `per` unset. */
export function ruleOf(type: Pick<TaskType, "concurrency" | "variables">): PoolRule | undefined {
  const { concurrency: rule, variables } = type;
  const perDefault = rule && variables.find(({ name }) => name === rule.per)?.value;
  return rule && { ...rule, ...(perDefault !== undefined && { perDefault }) };
}

/** The table with the smallest limit among the types that declare the pool. */
export function declaredRule(pool: string, types: readonly TaskType[]): PoolRule | undefined {
  const rules = types.flatMap(rulesOf).filter((rule) => rule.pool === pool);
  return strictest(rules);
}

export function strictest(rules: readonly PoolRule[]): PoolRule | undefined {
  const none = limits.poolLimitMax + 1;
  return rules
    .filter(({ limit, rate }) => (limit ?? rate) !== undefined)
    .toSorted((a, b) => (a.limit ?? none) - (b.limit ?? none))[0];
}

/**
 * Sets `concurrency`: to `own`, the table of the task's type, or to that of the pool that the
 * option `pool` names. `types` is called only in the second case.
 * @throws FIELD_INVALID if the option would take the task out of its type's pool
 */
export function withPool(
  given: TaskSpec,
  own: PoolRule | undefined,
  types: () => readonly TypeEntry[],
): TaskSpec {
  if ((own ?? given.pool ?? given.concurrency) === undefined) return given;
  const { pool, concurrency: _before, ...spec } = given;
  const others = (spec.requires ?? []).filter((feature) => feature !== "pool");
  if (own !== undefined) {
    if (pool !== undefined && pool !== own.pool) throw cannotLeavePool(spec.type, own.pool);
    return withRequirements({ ...spec, concurrency: own }, [...others, "pool"]);
  }
  if (pool === undefined) return withRequirements(spec, others);
  const concurrency = declaredRule(pool, validTypes(types())) ?? { pool };
  return withRequirements({ ...spec, pool, concurrency }, [...others, "pool"]);
}

/** The table that the task has from its type or step, and not through the option `pool`. */
export function ownRule({ pool, concurrency }: TaskSpec): PoolRule | undefined {
  return pool === undefined ? concurrency : undefined;
}

export function cannotLeavePool(type: string, pool: string): BlanketError {
  return new BlanketError(
    "FIELD_INVALID",
    `${type} puts this task in the pool ${pool}, so it cannot leave that pool or join another; change [concurrency] in the type's file and submit it again, or run \`blanket pool set ${pool} N\`.`,
    { field: "pool" },
  );
}

/** @throws POOL_UNKNOWN if nothing gives the task's pool a limit or a rate */
export function assertPoolKnown(
  { concurrency: rule }: Pick<TaskSpec, "concurrency">,
  find: (name: string) => Pool | undefined,
): void {
  if (rule === undefined || (rule.limit ?? rule.rate ?? find(rule.pool)?.limit) !== undefined)
    return;
  const message = `there is no pool ${rule.pool}; see \`blanket ls pools\`, or create it with \`blanket pool set ${rule.pool} 2\`.`;
  throw new BlanketError("POOL_UNKNOWN", message, { name: rule.pool });
}

function isRun({ array, workflow }: TaskSpec): boolean {
  return workflow !== undefined && array === undefined;
}

/** The task's value of the variable that `per` names. Empty if there is none. */
export function perValueOf(spec: TaskSpec): string {
  const { per, perDefault = "" } = spec.concurrency ?? {};
  if (per === undefined) return "";
  const { given } = runVariables(undefined, spec);
  return Object.hasOwn(given, per) ? (given[per] ?? "") : perDefault;
}

/** Leaves out groups, whose members may get the value from their items or steps. */
export function perWarnings(spec: TaskSpec): readonly string[] {
  const { pool, per } = spec.concurrency ?? {};
  if (per === undefined || isGroup(spec) || perValueOf(spec) !== "") return [];
  return [`the task has no ${per}, so the pool ${pool} counts it with all others that have none`];
}

/**
 * The tasks of one lane count against each other. It is a hash, because a value can be long. A
 * collision would only make two values share one limit.
 */
export function laneOf(hash: Hash, spec: TaskSpec): string {
  const value = isRun(spec) ? "" : perValueOf(spec);
  return value === "" ? "" : hash(canonicalText(["lane", value])).slice(0, 12);
}
