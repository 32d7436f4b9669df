import { canonicalText } from "../../core/canonical.ts";
import { sameData } from "../../core/compare.ts";
import { indexesOf } from "../../core/group/inline-items.ts";
import type { Items } from "../../core/group/items.ts";
import { accepted } from "../../core/group/member-records.ts";
import { isGroupFile, type Plan, type PlanStep } from "../../core/group/plan.ts";
import type { Progress } from "../../core/group/progress.ts";
import { type Redo, runsAgain, type StepChange, withStaleSteps } from "../../core/group/rounds.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { TaskSpec } from "../../core/task/spec.ts";
import type { InputsDeps } from "./inputs.ts";
import { currentRows, indexOf, type StepOf, successfulRows } from "./member-rows.ts";
import { readItems } from "./read-items.ts";

/** A group that has ended, and the spec and plan with which it continues. */
interface Versions {
  readonly last: TaskRecord;
  readonly progress: Progress;
  readonly lastPlan: Plan;
  readonly spec: TaskSpec;
  readonly plan: Plan;
}

/** Both are stored in the group's spec. With more ranges, the whole step runs again. */
const rangesMax = 50;
const laterMax = 100;

/**
 * Compares each step of `spec` with the one that `last` ran. The steps in `from` run again anyway.
 * @throws NODE_SYNCING, NODE_AWAY, and the errors of `readItems`
 */
export async function stepChanges(
  deps: InputsDeps,
  last: TaskRecord,
  progress: Progress,
  { spec, from = [] }: { readonly spec: TaskSpec; readonly from?: readonly string[] },
): Promise<readonly StepChange[]> {
  const [lastPlan, plan] = [await deps.plans.of(last.decided.spec), await deps.plans.of(spec)];
  const versions = { last, progress, lastPlan, spec, plan };
  const numbers = new Map(lastPlan.map(({ name }, number) => [name, number]));
  const changes: StepChange[] = [];
  for (const [number, step] of plan.entries()) {
    const was = numbers.get(step.name) ?? -1;
    const before = lastPlan[was];
    if (before === undefined) changes.push({ cause: "new" });
    else if (from.includes(step.name)) changes.push({ was, cause: "requested" });
    else if (inputOf(last.decided.spec, before) !== inputOf(spec, step))
      changes.push({ was, cause: "changed" });
    else {
      const old = { group: last, number: was, step: before };
      const followed = changes[step.follows?.[0] ?? -1]?.redo;
      changes.push(withRedo(progress, was, await redoOf(deps, versions, old, number, followed)));
    }
  }
  return withStaleSteps(progress, plan, changes).map((change, number) => ({
    ...change,
    ...laterOf(deps, versions, number, change),
  }));
}

/** All that a step's result depends on, except its items and the steps above it. */
function inputOf(group: TaskSpec, { digest, declared }: PlanStep): string {
  const { environment, files, cwd, stdin, outputs, image } = group;
  const uploads = group.workflow ? [] : files.filter((file) => !isGroupFile(file));
  const variables = accepted(declared ? { declared } : {}, environment);
  return canonicalText({ variables, own: digest ?? { uploads, cwd, stdin, outputs, image } });
}

function withRedo({ redone }: Progress, was: number, redo: Redo | undefined): StepChange {
  if (redo === undefined) return { was };
  const count = (redone?.[was]?.length ?? 0) + redo.ranges.length;
  return count > rangesMax ? { was, cause: "changed" } : { was, redo };
}

/** The members of an unchanged step that must run again. */
async function redoOf(
  deps: InputsDeps,
  versions: Versions,
  old: StepOf,
  number: number,
  followed: Redo | undefined,
): Promise<Redo | undefined> {
  const tally = versions.progress.tallies[old.number];
  let change = followed ?? (tally && (await changedItems(deps, versions, old, number)));
  if (old.step.spec.workflow?.digest !== versions.plan[number]?.spec.workflow?.digest) {
    change = { ranges: [[0, Number.MAX_SAFE_INTEGER]], total: (change ?? tally)?.total ?? 0 };
  }
  // A group whose successful members are missing could not tell them from the others.
  const rows = old.step.items === undefined ? [] : successfulRows(deps.replica, old);
  if (change === undefined) return undefined;
  const { ranges, total } = change;
  const isKept = (index: number) => !ranges.some(([first, end]) => first <= index && index <= end);
  return { ranges, total, kept: rows.map(indexOf).filter(isKept).length };
}

/** The items of an array, and those that come from another step, change only with that. */
async function changedItems(
  deps: InputsDeps,
  { last, lastPlan, spec, plan }: Versions,
  old: StepOf,
  number: number,
): Promise<Omit<Redo, "kept"> | undefined> {
  const step = plan[number];
  if (step?.items === undefined || "step" in step.items || step.name === "") return undefined;
  const group = { ...last, decided: { ...last.decided, spec } };
  const before = await readItems(deps, old, lastPlan);
  const after = await readItems(deps, { group, number, step }, plan);
  return before && after && compareItems(before, after);
}

/** The indexes whose items have changed or gone. Undefined if the two arrays are equal. */
function compareItems(before: Items, after: Items): Omit<Redo, "kept"> | undefined {
  const ranges: [number, number][] = [];
  let [other, wasKept] = [0, true];
  for (let position = 0; position < before.count; position += 1) {
    const index = before.indexAt(position);
    while (other < after.count && after.indexAt(other) < index) other += 1;
    const isThere = other < after.count && after.indexAt(other) === index;
    const isKept = isThere && sameData(before.at(position), after.at(other));
    if (!isKept) ranges.push([(wasKept ? undefined : ranges.pop()?.[0]) ?? index, index]);
    wasKept = isKept;
  }
  return ranges.length > 0 || after.count !== before.count
    ? { ranges, total: after.count }
    : undefined;
}

/** With `maxFailures`, a member that fails again would stop those that have never run. */
function laterOf(
  { replica }: InputsDeps,
  { last, progress, lastPlan, plan }: Versions,
  number: number,
  change: StepChange,
): Pick<StepChange, "later"> {
  const { was = -1, cause, redo } = change;
  const [before, step] = [lastPlan[was], plan[number]];
  if (!before || step?.maxFailures === undefined || cause || !runsAgain(progress.steps, change))
    return {};
  const rows = currentRows(replica, { group: last, number: was, step: before });
  const failed = new Set(
    rows.filter(({ bucket }) => bucket !== "SUCCESS" && bucket !== "STOPPED").map(indexOf),
  );
  const indexAt = indexesOf(plan, step);
  const total = redo?.total ?? progress.tallies[was]?.total ?? 0;
  const later: number[] = [];
  for (let position = 0; position < total && later.length < laterMax; position += 1) {
    if (failed.has(indexAt(position))) later.push(position);
  }
  return { later };
}
