// Finds tasks that wait for what their submitters hold. A node cannot see whether a submitter
// waits for its tasks, so this only explains, and decides nothing.

import type { Reason } from "../../core/causes.ts";
import { shortIdDigits, type TaskId } from "../../core/ids.ts";
import { blockersAmong } from "../../core/placement/why.ts";
import { laneOf } from "../../core/pool/membership.ts";
import { shortageOf, useOf } from "../../core/pool/pool.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { needsKey, needsOf } from "../../core/spec/needs.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { permitRule } from "../../core/task/permit-rule.ts";
import { workerGroups, type WorkerGroupsDeps } from "../execution/worker-groups.ts";
import { isRemoteDriver } from "../membership/known-drivers.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";
import type { MemberStates } from "./member-states.ts";
import type { StartGate } from "./start-gate.ts";

export interface SubmittersDeps extends WorkerGroupsDeps {
  readonly replica: Pick<Replica, "rows">;
  readonly named: NamedIndex;
  readonly startGate: StartGate;
  readonly memberStates: MemberStates;
}

/** Results by what a task waits for. They are valid only until the replica changes. */
export type SubmittersCache = Map<string, Reason | undefined>;

const namedMax = 3;

/** For a WAITING task. The reason is for those who can read tasks of the type `readerType`. */
export function whyHeldBySubmitters(
  deps: SubmittersDeps,
  record: TaskRecord,
  cache: SubmittersCache,
  readerType = record.decided.spec.type,
): Reason | undefined {
  const { spec } = record.decided;
  if (!hasRunningSubmitter(deps, spec)) return undefined;
  const blocker = deps.startGate.blocker(record);
  if (blocker && blocker.kind !== "no-permit") return undefined;
  const pool = blocker && permitRule(spec)?.pool;
  const key = JSON.stringify([needsKey(spec), pool, pool && laneOf(deps.ports.hash, spec)]);
  if (!cache.has(key)) {
    const holders = pool ? permitHolders(deps, spec) : slotHolders(deps, spec);
    cache.set(key, holders.length > 0 ? reasonOf(holders, pool, readerType) : undefined);
  }
  return cache.get(key);
}

/** For a running task: why one of the tasks below it cannot start, if it is held by submitters. */
export function whySubmitterStuck(
  deps: SubmittersDeps,
  { id, decided }: TaskRecord,
): string | undefined {
  if (decided.value.phase !== "CLAIMED") return undefined;
  const cache: SubmittersCache = new Map();
  for (const task of waitingBelow(deps, id)) {
    const reason = whyHeldBySubmitters(deps, task, cache, decided.spec.type);
    if (reason) return `work that it submitted cannot start: ${reason.text}`;
  }
  return undefined;
}

function hasRunningSubmitter(deps: SubmittersDeps, { member, submittedFrom }: TaskSpec): boolean {
  const id = member?.group ?? submittedFrom;
  const above = id && deps.replica.rows.get(id)?.record?.decided;
  if (!above) return false;
  return member ? hasRunningSubmitter(deps, above.spec) : above.value.phase === "CLAIMED";
}

/** Looks through groups and running tasks. A key can reuse an id, so there may be cycles. */
function* waitingBelow(
  deps: SubmittersDeps,
  id: TaskId,
  seen = new Set([id]),
): Generator<TaskRecord> {
  const { rows } = deps.replica;
  const progress = rows.get(id)?.record?.decided.spec.progress;
  const members = progress?.active.map((each) => deps.memberStates.idOf(progress, each));
  for (const child of members ?? rows.submittedFrom(id)) {
    const row = rows.get(child);
    if (row?.record === undefined || seen.has(child)) continue;
    if (row.bucket === "claimed") yield* waitingBelow(deps, child, seen.add(child));
    else if (deps.startGate.stateOf(row.record) === "WAITING") yield row.record;
  }
}

function hasWaitingWork(deps: SubmittersDeps, task: TaskRecord | undefined): task is TaskRecord {
  return task?.decided.value.phase === "CLAIMED" && !waitingBelow(deps, task.id).next().done;
}

function slotHolders(deps: SubmittersDeps, spec: TaskSpec): readonly TaskRecord[] {
  const slotsOf = ({ driver }: TaskSpec) => (isRemoteDriver(deps, driver) ? driver : undefined);
  const submitters = [...deps.replica.rows.bucket("claimed")].flatMap(({ record, node }) => {
    if (!node || !hasWaitingWork(deps, record)) return [];
    if (slotsOf(record.decided.spec) !== slotsOf(spec)) return [];
    return { ...needsOf(record.decided.spec), node: deps.members.nameOf(node), record };
  });
  const needs = needsOf(spec);
  return blockersAmong(needs, workerGroups(deps, needs), submitters).map(({ record }) => record);
}

function permitHolders(deps: SubmittersDeps, spec: TaskSpec): readonly TaskRecord[] {
  const rule = permitRule(spec);
  const pool = rule && deps.named.get("pool", rule.pool);
  const own = laneOf(deps.ports.hash, spec);
  if (!pool || shortageOf(pool, useOf(pool), rule, own)?.kind !== "limit") return [];
  const holders = pool.permits
    .filter(([, , , , lane]) => lane === own)
    .map(([id]) => deps.replica.rows.get(id)?.record);
  return holders.every((holder) => hasWaitingWork(deps, holder)) ? holders : [];
}

function reasonOf(holders: readonly TaskRecord[], pool: string | undefined, type: string): Reason {
  // A restricted token reads this too, and must not learn the ids of other types' tasks.
  const named = holders.filter(({ decided }) => decided.spec.type === type).slice(0, namedMax);
  const ids = named.map(({ id }) => id.slice(0, shortIdDigits)).join(", ");
  const more = holders.length > named.length ? ` and ${holders.length - named.length} more` : "";
  const which = ids === "" ? "of other types" : `(${ids}${more})`;
  const what = pool ? `the permits of the pool ${pool}` : "the slots or resources that it needs";
  const add = pool ? "raise the pool's limit" : "add slots or resources";
  const text = `${what} are held by running tasks ${which} whose own tasks are waiting. If they wait for those tasks, none can go on: cancel one, ${add}, or run fewer of them at once`;
  return { cause: "held-by-submitters", text };
}
