import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import { isLimitChosen } from "../../core/schedule/kept-runs.ts";
import { isNever } from "../../core/task/leaves-at.ts";
import type { KeptView } from "../../core/task/task-view.ts";
import type { Members } from "../membership/members.ts";
import { keptWith } from "../replica/continued-by.ts";
import { keptRunsOf } from "../replica/kept-runs.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";
import type { Row } from "../replica/rows/row.ts";

export interface KeptViewDeps {
  readonly replica: Pick<Replica, "rows" | "removed">;
  readonly named: NamedIndex;
  readonly members: Members;
  /** The lasting runs of each schedule, for one call of the presenter. */
  readonly lastingRuns: Map<string, ReadonlySet<TaskId>>;
}

/** `at` is in Unix milliseconds, and infinite if there is no date. */
interface End {
  readonly rule: KeptView["rule"];
  readonly at: number;
}

export function keptViewOf(deps: KeptViewDeps, { id, decided }: TaskRecord): KeptView | undefined {
  const row = decided.value.phase === "CLOSED" ? deps.replica.rows.get(id) : undefined;
  const end = row && endOf(deps, row);
  if (end === undefined) return undefined;
  const isArchived = end.rule !== "removal" && decided.spec.retention?.keep === "archive";
  const until = Number.isFinite(end.at) ? rfc3339(end.at) : null;
  return { rule: end.rule, until, ...(isArchived && { isArchived }) };
}

/** Undefined while the task, or the one that it is kept with, has not ended. */
function endOf(deps: KeptViewDeps, row: Row): End | undefined {
  const { rows, removed } = deps.replica;
  if (row.finishedAt === 0) return undefined;
  const own = ownEnd(deps, row);
  const parentId = keptWith(rows, row);
  if (parentId === undefined) return own;
  const { member, cleanupOf } = row.details ?? {};
  // The collector deletes these together with their parent.
  const follows = member !== undefined || (cleanupOf !== undefined && own.rule === "removal");
  const parent = rows.get(parentId);
  if (parent === undefined) {
    const endedAt = follows ? removed.get(parentId) : undefined;
    return endedAt === undefined ? own : { rule: "period", at: endedAt + limits.retentionMs };
  }
  const inherited = endOf(deps, parent);
  return inherited && !follows && own.at > inherited.at ? own : inherited;
}

function ownEnd(deps: KeptViewDeps, { id, leavesAt, details }: Row): End {
  const at = isNever(leavesAt) ? Infinity : leavesAt;
  const byPeriod: End = { rule: at < Infinity ? "period" : "removal", at };
  const name = details?.schedule?.name;
  if (name === undefined) return byPeriod;
  const definition = deps.named.get("schedule", name)?.definition;
  if (definition && at === Infinity && !isLimitChosen(definition)) return byPeriod;
  // No later run replaces the lasting one of a removed schedule.
  if (lastingRunsOf(deps, name).has(id))
    return { rule: definition ? "last-runs" : "removal", at: Infinity };
  return definition ? { rule: "run-limit", at } : byPeriod;
}

function lastingRunsOf(deps: KeptViewDeps, name: string): ReadonlySet<TaskId> {
  const { replica, named, members, lastingRuns } = deps;
  const lasting =
    lastingRuns.get(name) ?? keptRunsOf(replica.rows, named, name, members.time()).lasting;
  lastingRuns.set(name, lasting);
  return lasting;
}
