import { canonicalText } from "../../core/canonical.ts";
import { sameData } from "../../core/compare.ts";
import { BlanketError } from "../../core/errors.ts";
import { itemContentsFeature } from "../../core/features.ts";
import { firstLayout } from "../../core/group/batch/layout.ts";
import { indexesOf } from "../../core/group/inline-items.ts";
import { accepted } from "../../core/group/member-records.ts";
import { type Layout, movedIndex } from "../../core/group/moves.ts";
import { failedPositions } from "../../core/group/pack-tally.ts";
import type { Plan, PlanStep } from "../../core/group/plan.ts";
import { type Redo, runsAgain, type StepChange, withStaleSteps } from "../../core/group/rounds.ts";
import { type TaskRecord, withSpec } from "../../core/record/record.ts";
import { listedData } from "../../core/spec/array.ts";
import { dataContents } from "../../core/spec/data-use.ts";
import { undated } from "../../core/spec/file-reference.ts";
import { isGroupFile, itemsPath } from "../../core/spec/group-files.ts";
import { type Progress, type Tally, wholeRun } from "../../core/spec/progress.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { InputsDeps } from "./inputs.ts";
import { currentRows, indexOf, type StepOf, successfulRows } from "./member-rows.ts";
import { allPacks, knownPacks } from "./packs/rows.ts";
import { layoutOf, readItems, readSingleItems } from "./read-items.ts";
import { asRequested, type Request, requestOf, withRequest } from "./retry/from-paths.ts";
import { type InputChanges, inputChanges, withChangedFiles } from "./retry/input-changes.ts";
import { compareMembers, keepsAll, passedOn, redoFor, withLost } from "./retry/item-changes.ts";
import { lostOutputs } from "./retry/lost-outputs.ts";
import { withShelved } from "./retry/shelved.ts";

/** A group that has ended, and the spec and plan with which it continues. */
interface Versions {
  readonly last: TaskRecord;
  readonly progress: Progress;
  readonly lastPlan: Plan;
  readonly spec: TaskSpec;
  readonly plan: Plan;
  /** By the new step numbers: the indexes of the successful members whose outputs are gone. */
  readonly lost: ReadonlyMap<number, readonly number[]>;
  readonly inputs: ReadonlyMap<number, InputChanges>;
}

/** Both are stored in the group's spec. More ranges go into its renumberings. */
const rangesMax = 50;
const laterMax = 100;

interface Next {
  readonly spec: TaskSpec;
  /** The steps and members with these paths run again anyway. */
  readonly from?: readonly string[];
  /** Outputs on unreachable nodes count as lost. */
  readonly isForced?: boolean;
}

/**
 * Compares each step of `spec` with the one that `last` ran. A step also runs again if its outputs
 * are gone, and one that runs needs them.
 * @throws NODE_SYNCING, NODE_AWAY, and the errors of `readItems`
 */
export async function stepChanges(
  deps: InputsDeps,
  last: TaskRecord,
  progress: Progress,
  { spec, from = [], isForced = false }: Next,
): Promise<readonly StepChange[]> {
  const [lastPlan, plan] = [await deps.plans.of(last.decided.spec), await deps.plans.of(spec)];
  const lost = new Map<number, readonly number[]>();
  const inputs = await inputChanges(deps, { last, lastPlan, spec, plan }, isForced);
  const versions = { last, progress, lastPlan, spec, plan, lost, inputs };
  for (;;) {
    const changes = withStaleSteps(progress, plan, await compareSteps(deps, versions, from));
    const rerun = plan.filter((_, number) => runsAgain(progress.steps, changes[number] ?? {}));
    let hasLost = false;
    for (const number of new Set(rerun.flatMap(({ needs }) => needs))) {
      const { was = -1, cause } = changes[number] ?? {};
      const step = lastPlan[was];
      if (cause !== undefined || step === undefined || lost.has(number)) continue;
      const indexes = await lostOutputs(deps, { group: last, number: was, step }, isForced);
      lost.set(number, indexes);
      hasLost ||= indexes.length > 0;
    }
    if (hasLost) continue;
    // What depends on a step that a user has named runs again, whatever its inputs.
    const all = from.length === 0 ? withShelved(deps, versions, changes) : changes;
    return all.map((change, number) => ({
      ...change,
      reasons: inputs.get(number)?.reasons,
      ...laterOf(deps, versions, number, change),
    }));
  }
}

/** For a round that no retry has planned: the steps that did not succeed run again. */
export function unplannedChanges(
  deps: InputsDeps,
  last: TaskRecord,
  progress: Progress,
  plan: Plan,
): readonly StepChange[] {
  const changes = withStaleSteps(progress, plan);
  const versions = { last, progress, lastPlan: plan, plan };
  return changes.map((change, number) => ({
    ...change,
    ...laterOf(deps, versions, number, change),
  }));
}

async function compareSteps(
  deps: InputsDeps,
  versions: Versions,
  from: readonly string[],
): Promise<readonly StepChange[]> {
  const { last, progress, lastPlan, plan, lost } = versions;
  const numbers = new Map(lastPlan.map(({ name }, number) => [name, number]));
  const changes: StepChange[] = [];
  for (const [number, step] of plan.entries()) {
    const was = numbers.get(step.name) ?? -1;
    const before = lastPlan[was];
    if (before === undefined) changes.push({ cause: "new" });
    else if (from.includes(step.name) || from.includes(wholeRun))
      changes.push({ was, cause: "requested" });
    else if (hasChanged(versions, before, step, number)) changes.push({ was, cause: "changed" });
    else if (before.items === undefined && lost.get(number)?.length)
      changes.push({ was, cause: "lost" });
    else {
      const old = { group: last, number: was, step: before };
      const request = requestOf(deps.replica, old, from);
      const followed = changes[step.follows?.[0] ?? -1];
      const given = { followed: followed?.redo, request };
      const change =
        (before.pack ?? step.pack)
          ? await packedChange(deps, versions, old, number)
          : withRedo(versions, old, await redoOf(deps, versions, old, number, given));
      changes.push(asRequested(progress, change, request, followed));
    }
  }
  return changes;
}

/**
 * Packs keep their bounds, so a packed step with other items can only run again as a whole. A user
 * has to ask for that, except in a nested run, which compares its steps only when it starts.
 * @throws FIELD_INVALID
 */
async function packedChange(
  deps: InputsDeps,
  versions: Versions,
  old: StepOf,
  number: number,
): Promise<StepChange> {
  const { last, progress, plan, lost } = versions;
  const [was, { name, pack }] = [old.number, old.step];
  const tally = progress.tallies[was];
  if (tally === undefined) return { was };
  if (lost.get(number)?.length) return { was, cause: "lost" };
  if (pack && plan[number]?.pack && !(await changedItems(deps, versions, old, number))) {
    // Refuses now what the launcher would wait for.
    allPacks(deps.replica, old, "ended");
    return { was };
  }
  if (tally.succeeded === 0 || last.decided.spec.member) return { was, cause: "changed" };
  const message = `the step ${name} cannot keep its successful items, because its packed items have changed, or pack was added or removed; undo that, or repeat all of them with --from ${name}.`;
  throw new BlanketError("FIELD_INVALID", message, { field: "pack" });
}

function hasChanged(
  { last, spec, inputs }: Versions,
  before: PlanStep,
  step: PlanStep,
  number: number,
): boolean {
  if (inputs.get(number)?.isChanged) return true;
  return inputOf(last.decided.spec, before) !== inputOf(spec, step);
}

/** All that a step's result depends on, except its items and the steps above it. */
function inputOf(group: TaskSpec, { digest, declared, items }: PlanStep): string {
  const { environment, files, cwd, stdin, outputs, image } = group;
  const uploads = group.workflow ? [] : undated(files).filter((file) => !isGroupFile(file));
  const variables = accepted(declared ? { declared } : {}, environment);
  // An array of runs compares the data in each of their steps.
  const data = group.workflow ? undefined : dataContents(group.data, listedData(items));
  const own = digest ?? { uploads, cwd, stdin, outputs, image, data };
  return canonicalText({ variables, own });
}

function withRedo(
  { progress: { redone }, spec }: Versions,
  { number: was, step }: StepOf,
  redo: Redo | undefined,
): StepChange {
  if (redo === undefined) return { was };
  const isLarge = (redone?.[was]?.length ?? 0) + redo.ranges.length > rangesMax;
  // Nodes without `item-contents` read no renumberings of an array, whose step has no name.
  const canRenumber = step.name !== "" || spec.requires?.includes(itemContentsFeature);
  if (redo.moves ?? redo.layout ?? step.renumberings ?? (isLarge && canRenumber))
    return { was, redo: { ...redo, isRenumbering: true } };
  return isLarge ? { was, cause: redo.isLost ? "lost" : "changed" } : { was, redo };
}

/** The members of an unchanged step that must run again. */
async function redoOf(
  deps: InputsDeps,
  versions: Versions,
  old: StepOf,
  number: number,
  { followed, request }: { followed: Redo | undefined; request: Request | undefined },
): Promise<Redo | undefined> {
  const tally = versions.progress.tallies[old.number];
  const total = tally?.total ?? 0;
  let change = followed
    ? passedOn(followed)
    : tally && (await changedItems(deps, versions, old, number));
  if (old.step.spec.workflow?.digest !== versions.plan[number]?.spec.workflow?.digest) {
    change = { total, ...change, ranges: [[0, Number.MAX_SAFE_INTEGER]] };
  }
  // A group whose successful members are missing could not tell them from the others.
  const rows = old.step.items === undefined ? [] : successfulRows(deps.replica, old);
  change = withChangedFiles(change, versions.inputs.get(number), total);
  change = withLost(change, versions.lost.get(number), total);
  change = withRequest(change, request, total);
  const successes = rows.map((row) => indexOf(old, row));
  const step = versions.plan[number];
  const group = withSpec(versions.last, versions.spec);
  return change && step && redoFor(deps, { group, number, step }, change, successes);
}

/** Undefined if every member has the items that it had. */
async function changedItems(
  deps: InputsDeps,
  { last, lastPlan, spec, plan }: Versions,
  old: StepOf,
  number: number,
): Promise<Omit<Redo, "kept"> | undefined> {
  const step = plan[number];
  if (step?.items === undefined) return undefined;
  const sizes = { was: old.step.batch, now: step.batch };
  // The items that come from another step change only with that, and are compared when it has run.
  const isFixed =
    "step" in step.items || (step.name === "" && sameData(listOf(last.decided.spec), listOf(spec)));
  if (isFixed && sizes.was === sizes.now) return undefined;
  const before = await readItems(deps, old, lastPlan);
  const singles = await (isFixed
    ? readSingleItems(deps, old, lastPlan)
    : readSingleItems(deps, { group: withSpec(last, spec), number, step }, plan));
  if (before === undefined || singles === undefined) return undefined;
  const rows = step.batch === undefined ? [] : successfulRows(deps.replica, old);
  const successes = rows.map((row) => indexOf(old, row));
  const change = compareMembers({ before, singles, sizes, successes });
  // A layout has positions, so it changes if the same items stand in another order.
  const hasSameLayout =
    !change.layout ||
    (sizes.was === sizes.now && sameData(change.layout, currentLayout(old, singles.count)));
  return keepsAll(change, before) && hasSameLayout ? undefined : change;
}

/** What identifies the items of an array that is no step. */
function listOf({ array, files }: TaskSpec) {
  return [array?.items, files.find(({ path }) => path === itemsPath)];
}

function currentLayout(old: StepOf, count: number): Layout {
  return layoutOf(old) ?? firstLayout(count, old.step.batch ?? 1);
}

/** With `maxFailures`, a member that fails again would stop those that have never run. */
function laterOf(
  deps: InputsDeps,
  { last, progress, lastPlan, plan }: Pick<Versions, "last" | "progress" | "lastPlan" | "plan">,
  number: number,
  change: StepChange,
): Pick<StepChange, "later"> {
  const { was = -1, cause, redo } = change;
  const [before, step] = [lastPlan[was], plan[number]];
  if (!before || step?.maxFailures === undefined || cause || !runsAgain(progress.steps, change))
    return {};
  const old = { group: last, number: was, step: before };
  if (step.pack !== undefined) return { later: laterInPacks(deps, old, progress.tallies[was]) };
  const failed = new Set(
    currentRows(deps.replica, old)
      .filter(({ bucket }) => bucket !== "SUCCESS" && bucket !== "STOPPED")
      .map((row) => movedIndex(redo ?? {}, indexOf(old, row))),
  );
  const indexAt = indexesOf(plan, step);
  const total = redo?.total ?? progress.tallies[was]?.total ?? 0;
  const later: number[] = [];
  for (let position = 0; position < total && later.length < laterMax; position += 1) {
    if (failed.has(indexAt(position))) later.push(position);
  }
  return { later };
}

function laterInPacks(deps: InputsDeps, old: StepOf, tally: Tally | undefined): readonly number[] {
  if (!tally) return [];
  const failed = failedPositions(knownPacks(deps.replica, old));
  const hasUntried = tally.succeeded + failed.length < tally.total;
  return hasUntried ? failed.slice(0, laterMax) : [];
}
