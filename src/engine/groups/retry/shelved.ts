// The items of a step may be the outputs of another that runs again. Nobody knows yet which will
// change, so a retry makes the step stale, and shelves its members. Once the step is due, those
// whose own inputs are unchanged count again. @see docs/protocol.md#groups

import { sameData } from "../../../core/compare.ts";
import { BlanketError } from "../../../core/errors.ts";
import { itemContentsFeature } from "../../../core/features.ts";
import { firstTally } from "../../../core/group/launch.ts";
import type { Plan, PlanStep } from "../../../core/group/plan.ts";
import { type Redo, runsAgain, type StepChange } from "../../../core/group/rounds.ts";
import { contentOf, usedPaths } from "../../../core/group/uses.ts";
import type { TaskId } from "../../../core/ids.ts";
import { type TaskRecord, withSpec } from "../../../core/record/record.ts";
import { isGroup } from "../../../core/spec/kinds.ts";
import type { Progress, Shelved } from "../../../core/spec/progress.ts";
import { readIndex } from "../../files/run-files.ts";
import { someMemberLacks } from "../../membership/feature-gate.ts";
import type { Replica } from "../../replica/replica.ts";
import { type InputsDeps, inputsFromMember } from "../inputs.ts";
import { indexOf, type StepOf, successfulRows } from "../member-rows.ts";
import { readItems, readSingleItems } from "../read-items.ts";
import { compareMembers, passedOn, redoFor, withLost } from "./item-changes.ts";
import { lostOutputs } from "./lost-outputs.ts";
import { storeRenumberings } from "./renumbering.ts";

interface Rounds {
  readonly last: TaskRecord;
  readonly progress: Progress;
  readonly lastPlan: Plan;
  readonly plan: Plan;
}

/** Adds `shelved` to the steps that run again only because their items may change. */
export function withShelved(
  deps: InputsDeps,
  rounds: Rounds,
  changes: readonly StepChange[],
): readonly StepChange[] {
  if (someMemberLacks(deps, itemContentsFeature)) return changes;
  const all = [...changes];
  for (const [number, step] of rounds.plan.entries()) {
    const change = all[number] ?? {};
    const isCandidate = (change.cause ?? "stale") === "stale" && change.redo === undefined;
    if (!isCandidate || !changesOnlyWithItems(rounds.progress, step, all)) continue;
    const shelved = shelvedOf(deps, rounds, change, step);
    if (shelved !== undefined) all[number] = { ...change, shelved };
  }
  return all;
}

function changesOnlyWithItems(
  { steps }: Progress,
  { items, needs, reads = [], follows = [], pack, spec }: PlanStep,
  changes: readonly StepChange[],
): boolean {
  // A nested run that is resumed would not notice that the file of its item has changed.
  if (items === undefined || !("step" in items) || pack !== undefined || isGroup(spec))
    return false;
  const isFollower = items.kind === "follow";
  if (isFollower && !follows.every((number) => changes[number]?.shelved)) return false;
  const sources = isFollower ? follows : [items.step];
  return [...needs, ...reads].every(
    (number) => sources.includes(number) || !runsAgain(steps, changes[number] ?? {}),
  );
}

function shelvedOf(
  deps: InputsDeps,
  rounds: Rounds,
  { was = -1, cause }: StepChange,
  step: PlanStep,
): Shelved | undefined {
  const waiting = rounds.progress.shelved?.[was];
  if (waiting === undefined) return cause && newlyShelved(deps, rounds, was);
  // A retry compares the files of single members only in a step that has started.
  const hasOwnFiles = usedPaths(step).perMember.length > 0 || step.spec.cwd !== undefined;
  return hasOwnFiles ? undefined : waiting;
}

function newlyShelved(
  { replica }: InputsDeps,
  { last, progress, lastPlan }: Rounds,
  was: number,
): Shelved | undefined {
  const { tallies, since = [], redone: { [was]: redone } = {} } = progress;
  const { items, batch } = lastPlan[was] ?? {};
  const succeeded = tallies[was]?.succeeded;
  if (!succeeded || items === undefined || !("step" in items)) return undefined;
  const own = { since: since[was] ?? 0, succeeded, ...(redone && { redone }) };
  if (items.kind === "follow") return own;
  const source = successOf(replica, last, lastPlan, items.step);
  return source && { ...own, source, ...(batch !== undefined && { batch }) };
}

function successOf(
  replica: Replica,
  group: TaskRecord,
  plan: Plan,
  number: number,
): TaskId | undefined {
  const step = plan[number];
  return step && successfulRows(replica, { group, number, step })[0]?.id;
}

/**
 * The progress in which the unchanged members of a step that is due, and of its followers, count
 * again. Undefined if it has none on the shelf. @throws NODE_SYNCING, NODE_AWAY
 */
export async function restoreShelved(
  deps: InputsDeps,
  { group, number }: StepOf,
  progress: Progress,
): Promise<Progress | undefined> {
  const { shelved: all = {}, ...rest } = progress;
  if (all[number] === undefined) return undefined;
  // Another step may have stored its renumberings since the launcher read the plan.
  const plan = await deps.plans.of({ ...group.decided.spec, progress });
  const isOwn = (other: number) => other === number || plan[other]?.follows?.includes(number);
  const entries = Object.entries(all).map(([other, shelved]) => [Number(other), shelved] as const);
  const others = entries.filter(([other]) => !isOwn(other));
  const own = entries.filter(([other]) => isOwn(other));
  const without = { ...rest, ...(others.length > 0 && { shelved: Object.fromEntries(others) }) };
  const counting = own.reduce((sum, [other, shelved]) => counted(sum, other, shelved), without);
  const old = withSpec(group, { ...group.decided.spec, progress: counting });
  const redos = await compareShelved(deps, old, plan, own);
  if (redos.size === 0) return without;
  const tallies = [...redos].map(([other, { total, kept }]) => [
    other,
    { ...firstTally(total), succeeded: kept },
  ]);
  const histories = plan.map((step, other) => [step, redos.get(other)] as const);
  return {
    ...counting,
    tallies: { ...counting.tallies, ...Object.fromEntries(tallies) },
    renumberings: await storeRenumberings(deps, group, histories, progress.round),
  };
}

function counted(progress: Progress, number: number, shelved: Shelved): Progress {
  const { since, redone, succeeded } = shelved;
  return {
    ...progress,
    since: (progress.since ?? []).with(number, since),
    ...(redone && { redone: { ...progress.redone, [number]: redone } }),
    tallies: { ...progress.tallies, [number]: { ...firstTally(0), succeeded } },
  };
}

/** `steps` ascend, so each follower comes after its source. Empty if all must run again. */
async function compareShelved(
  deps: InputsDeps,
  group: TaskRecord,
  plan: Plan,
  steps: readonly (readonly [number, Shelved])[],
): Promise<ReadonlyMap<number, Redo>> {
  const redos = new Map<number, Redo>();
  for (const [number, shelved] of steps) {
    const step = plan[number];
    if (step === undefined) return new Map();
    const of = { group, number, step };
    const successes = successfulRows(deps.replica, of).map((row) => indexOf(of, row));
    const followed = redos.get(step.follows?.[0] ?? -1);
    const change = followed
      ? passedOn(followed)
      : await compareSource(deps, of, plan, { ...shelved, successes }).catch(unlessLagging);
    if (change === undefined) return new Map();
    const lost = await lostOutputs(deps, of, true);
    const whole = withLost(change, lost, change.total) ?? change;
    redos.set(number, await redoFor(deps, of, whole, successes));
  }
  return redos;
}

/** If the old items cannot be read, repeating the step is safe. It reports errors of the new. */
function unlessLagging(error: unknown): undefined {
  if (error instanceof BlanketError && error.code !== "NODE_SYNCING") return undefined;
  throw error;
}

async function compareSource(
  deps: InputsDeps,
  of: StepOf,
  plan: Plan,
  { source, batch, successes }: Shelved & { readonly successes: readonly number[] },
): Promise<Omit<Redo, "kept"> | undefined> {
  const { items } = of.step;
  if (source === undefined || items === undefined || !("step" in items)) return undefined;
  const current = successOf(deps.replica, of.group, plan, items.step);
  const list = items.kind === "output" ? items.file : undefined;
  const sharedBy = (id: TaskId) => sharedInput(deps, id, list);
  if (current === undefined || !sameData(await sharedBy(source), await sharedBy(current)))
    return undefined;
  const old = { ...of, step: { ...of.step, ...(batch !== undefined && { batch }) } };
  const before = await readItems(deps, old, plan, { source, isCompared: true });
  const singles = await readSingleItems(deps, of, plan, { isCompared: true });
  if (before === undefined || singles === undefined) return undefined;
  const sizes = { was: batch, now: of.step.batch };
  return compareMembers({ before, singles, sizes, successes });
}

/** What each member gets besides its item: the results, and with a `list` the other outputs. */
async function sharedInput(deps: InputsDeps, source: TaskId, list: string | undefined) {
  const { files, variables } = await inputsFromMember(deps, source);
  if (list === undefined) return { variables };
  const all = (await readIndex(deps, files, ["."])).below.get(".") ?? [];
  return { variables, files: contentOf(all.filter(({ path }) => path !== list)) };
}
