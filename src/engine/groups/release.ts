import { BlanketError } from "../../core/errors.ts";
import { accepted } from "../../core/group/member-records.ts";
import { shortIdDigits } from "../../core/ids.ts";
import { votersOf, type TaskRecord } from "../../core/record/record.ts";
import {
  type Dependency,
  describeDependency,
  unended,
  whyUnmet,
} from "../../core/spec/dependency.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { comparePositions } from "../../core/task/filter.ts";
import { hasFailed, isFinal, ownState, type TaskState } from "../../core/task/state.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import { latestOf } from "../submission/latest-retry.ts";
import { assertSpecSize } from "../submission/submission-spec.ts";
import { problemOf } from "./availability.ts";
import {
  assertInheritable,
  type Inputs,
  type InputsDeps,
  inputsFrom,
  joinInputs,
  named,
  placeInputs,
} from "./inputs.ts";
import type { Proposal } from "./propose.ts";

export interface ReleaseDeps extends InputsDeps {
  readonly gone: GoneNumbers;
}

/** The end of a dependency. `record` is undefined if the task was deleted. */
interface End {
  readonly dependency: Dependency;
  readonly record?: TaskRecord;
}

/** Whether a dependency that the task still waits for may have ended. It reads no record. */
export function mayBeReleased({ replica }: ReleaseDeps, spec: TaskSpec): boolean {
  return unended(spec).some(({ id }) => {
    const row = replica.rows.get(id);
    return row === undefined || row.finishedAt > 0 || row.record?.forced === true;
  });
}

/**
 * Records in a task how its dependencies have ended, and copies their data into it. From then on,
 * neither a late outcome nor a removal of a dependency affects the task. Undefined if nothing is
 * new.
 * @see docs/protocol.md#dependencies
 */
export async function release(deps: ReleaseDeps, task: TaskRecord): Promise<Proposal | undefined> {
  const { spec } = task.decided;
  const found = await Promise.all(unended(spec).map((each) => endOf(deps, each)));
  const ends = new Map(found.flatMap((end) => (end ? [[end.dependency.id, end] as const] : [])));
  if (ends.size === 0) return undefined;
  const replaced = [...ends.values()].find((end) => isReplaced(deps, end))?.dependency;
  if (replaced !== undefined) {
    const copy = await latestOf(deps.replica, replaced);
    const after = (spec.after ?? []).map((each) => (each === replaced ? copy : each));
    if (copy.id !== replaced.id) return { spec: { ...spec, after } };
  }
  const after = (spec.after ?? []).map((each) => {
    const end = ends.get(each.id);
    return end ? { ...each, ended: kindOf(end) } : each;
  });
  const at = deps.ports.clock.now();
  const reason = whyUnmet(after, ({ id }) => {
    const record = ends.get(id)?.record;
    return describeEnd(record) + olderSuccessAdvice(deps, record);
  });
  if (reason !== undefined) {
    const isBroken = after.some(({ on, ended = on }) => on === "success" && ended !== "success");
    return {
      spec,
      end: { why: "skipped", outcome: { kind: isBroken ? "error" : "stopped", at, reason } },
    };
  }
  try {
    return { spec: await withInputs(deps, task, { ...spec, after }, [...ends.values()]) };
  } catch (error) {
    const outcome = { kind: "error", at, reason: problemOf(error), cause: "start-failed" } as const;
    return { spec, end: { why: "skipped", outcome } };
  }
}

async function endOf(
  { replica, gone }: ReleaseDeps,
  dependency: Dependency,
): Promise<End | undefined> {
  if (gone.has(dependency)) return { dependency };
  const record = await replica.fetch(dependency.id);
  const isSame =
    record?.origin === dependency.origin &&
    record.boot === dependency.boot &&
    record.seq === dependency.seq;
  if (!isSame) return undefined;
  const isCurrent = record.decided.value.n >= (dependency.round ?? 0);
  return record.removed || (isCurrent && isFinal(ownState(record)))
    ? { dependency, record }
    : undefined;
}

/** The copy that a forced retry has made takes the place of the original. */
function isReplaced({ replica }: ReleaseDeps, { record }: End): boolean {
  if (!record?.forced || ownState(record) === "SUCCESS") return false;
  return replica.rows.retriedBy(record.id) !== undefined;
}

function kindOf({ record }: End): NonNullable<Dependency["ended"]> {
  if (record === undefined) return "other";
  const { value } = record.decided;
  const state = ownState(record);
  if (state === "SUCCESS") return "success";
  // A failure travels down a chain, through the tasks that were skipped because of it.
  const isStranded =
    state === "SKIPPED" && value.phase === "CLOSED" && value.outcome?.kind === "error";
  return hasFailed(state) || isStranded ? "failure" : "other";
}

const endings: Readonly<Partial<Record<TaskState, string>>> = {
  ERROR: "failed",
  TIMEDOUT: "timed out",
  STOPPED: "was cancelled",
  EXPIRED: "expired",
  SKIPPED: "was skipped",
  LOST: "was lost",
};

function describeEnd(record: TaskRecord | undefined): string {
  return (record && endings[ownState(record)]) ?? "was deleted";
}

/** A name means its newest task. The older one must be visible to whoever can see that task. */
function olderSuccessAdvice({ replica: { rows } }: ReleaseDeps, record?: TaskRecord): string {
  const { name, type, account } = record?.decided.spec ?? {};
  if (record === undefined || name === undefined) return "";
  const [older] = rows
    .byName(name)
    .flatMap((id) => rows.get(id) ?? [])
    .filter((row) => row.bucket === "SUCCESS" && comparePositions(row, record) < 0)
    .filter((row) => row.type === type && row.account === account)
    .filter((row) => rows.ownerOf(row) === rows.ownerOf(record))
    .toSorted((a, b) => comparePositions(b, a));
  if (older === undefined) return "";
  const id = older.id.slice(0, shortIdDigits);
  return `; an older ${name} succeeded, and --after ${id} uses that`;
}

async function withInputs(
  deps: ReleaseDeps,
  task: TaskRecord,
  spec: TaskSpec,
  ends: readonly End[],
): Promise<TaskSpec> {
  const all: Inputs[] = [];
  for (const { dependency, record } of ends) {
    if (record !== undefined)
      all.push(named(dependency.name, await dataOf(deps, dependency, record)));
  }
  const { files, variables } = await placeInputs(deps, joinInputs(all), votersOf(task));
  const inherited = {
    ...spec.inherited,
    ...(spec.inherits ? accepted({ declared: spec.inherits }, variables) : variables),
  };
  assertInheritable(inherited);
  const next = {
    ...spec,
    files: [...spec.files, ...files],
    ...(Object.keys(inherited).length > 0 && { inherited }),
  };
  assertSpecSize(next);
  return next;
}

/** The members of a removed group are gone, so waiting for their records would never end. */
async function dataOf(
  deps: ReleaseDeps,
  dependency: Dependency,
  record: TaskRecord,
): Promise<Inputs> {
  try {
    return await inputsFrom(deps, record);
  } catch (error) {
    if (!record.removed) throw error;
    throw new BlanketError(
      "FILES_GONE",
      `its dependency ${describeDependency(dependency)} was removed with its outputs.`,
    );
  }
}
