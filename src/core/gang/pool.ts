import { BlanketError } from "../errors.ts";
import type { Pool } from "../pool/pool.ts";
import { isGang } from "../spec/kinds.ts";
import type { PoolRule } from "../spec/pool-rule.ts";
import type { TaskSpec } from "../spec/spec.ts";

type FindPool = (name: string) => Pool | undefined;

/** Why a gang's pool can never give all members a permit at once; undefined if it can. */
export function poolShortfall(spec: TaskSpec, find: FindPool): string | undefined {
  const { concurrency: rule, array } = spec;
  if (rule === undefined || array === undefined || !isGang(spec)) return undefined;
  return ruleShortfall(array.total, rule, find(rule.pool)?.limit);
}

/** The same for a `[concurrency]` table. `limit` replaces the table's. */
export function ruleShortfall(
  size: number,
  rule: PoolRule,
  limit = rule.limit,
): string | undefined {
  const most = Math.min(limit ?? Infinity, rule.rate?.count ?? Infinity);
  if (most >= size) return undefined;
  return `the gang has ${size} members, but the pool ${rule.pool} lets only ${most} start at once`;
}

/** @throws FIELD_INVALID */
export function assertGangFitsPool(spec: TaskSpec, find: FindPool): void {
  const problem = poolShortfall(spec, find);
  if (problem === undefined) return;
  const message = `${problem}; use fewer nodes, or raise the pool's limit or rate.`;
  throw new BlanketError("FIELD_INVALID", message, { field: "gang" });
}
