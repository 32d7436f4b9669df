import { personOf } from "../../core/access/person.ts";
import { BlanketError } from "../../core/errors.ts";
import { withCode } from "../../core/group/advance.ts";
import { withApproval } from "../../core/group/approval.ts";
import { assertReadsNoColumn } from "../../core/group/batch/refusals.ts";
import { failedSteps } from "../../core/group/counts.ts";
import { assertHasHeader } from "../../core/group/item-doubts.ts";
import type { Items } from "../../core/group/items.ts";
import type { Earlier } from "../../core/group/launch.ts";
import { stepVariables, wiredVariables } from "../../core/group/member-records.ts";
import type { Plan } from "../../core/group/plan.ts";
import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { oneLine } from "../../core/notify/message.ts";
import { votersOf } from "../../core/record/record.ts";
import { mayRunAfterFailure } from "../../core/spec/dependency.ts";
import { type Needs, needsOf } from "../../core/spec/needs.ts";
import { type Progress, stepCodes } from "../../core/spec/progress.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import { maskDerived } from "../../core/task-type/mask.ts";
import { filled, filledWhole, meetsCondition } from "../../core/task-type/step-controls.ts";
import type { Replica } from "../replica/replica.ts";
import { itemVariables } from "../submission/plan-step.ts";
import { isTemporary, lagging } from "./availability.ts";
import { createFollowed, type Followed } from "./followed.ts";
import { type Inputs, type InputsDeps, inputsFromStep, joinInputs, placeInputs } from "./inputs.ts";
import {
  currentRows,
  earlierMembers,
  roundOf,
  type StepOf,
  successfulRows,
} from "./member-rows.ts";
import { allPacks, newestPacks, type PackRow } from "./packs/rows.ts";
import { readItems, readSingleItems } from "./read-items.ts";
import { restoreShelved } from "./retry/shelved.ts";
import { type UsedFiles, usedFiles } from "./used-files.ts";

/** All that a step's members need. It stays the same during a round. */
export interface Prepared {
  readonly items: Items | undefined;
  readonly inputs: Inputs;
  readonly used: UsedFiles;
  readonly earlier: Earlier;
  /** In a packed array: the newest pack of earlier rounds at each position. */
  readonly packs: ReadonlyMap<number, PackRow>;
  /** The name of the only node that may run them. */
  readonly node: string | undefined;
  /** The arrays that it follows, nearest first. */
  readonly followed: readonly Followed[];
}

/**
 * Collects what a step needs. Returns the next `progress` instead if the step is skipped, must ask
 * a person first, or has members from before a retry to compare.
 */
export async function prepareStep(
  deps: InputsDeps,
  of: StepOf,
  plan: Plan,
  progress: Progress,
): Promise<Prepared | Progress> {
  const { group, number, step } = of;
  const data = await dataFor(deps, of, plan);
  const inputs = { ...data, variables: { ...data.variables, ...runState(of, plan, progress) } };
  if (progress.steps[number] === stepCodes.pending && (step.onlyIf ?? step.approve)) {
    const held = await holdBack(deps, of, plan, progress, inputs.variables);
    if (held !== undefined) return held;
  }
  const restored = await restoreShelved(deps, of, progress);
  if (restored !== undefined) return restored;
  const items = await readItems(deps, of, plan);
  const rows = step.headerNames && step.batch ? await readSingleItems(deps, of, plan) : items;
  if (rows && step.headerNames) assertHasHeader(rows, tableName(of), step.headerNames);
  assertReadsNoColumn(step, items);
  return {
    items,
    used: await usedFiles(deps, of, items),
    inputs: await placeInputs(deps, inputs, votersOf(group)),
    earlier: earlierMembers(deps.replica, of),
    packs: newestPacks(step.pack ? allPacks(deps.replica, of, "earlier") : []),
    node: hostOf(deps, of, plan),
    followed: others(of, plan, step.follows).map((other) => createFollowed(deps.replica, other)),
  };
}

function tableName({ group, step }: StepOf): string {
  const file = step.items && "file" in step.items ? step.items.file : "";
  return filled(file, maskDerived(stepVariables(group.decided.spec, step), true).variables);
}

function others({ group }: StepOf, plan: Plan, numbers: readonly number[] = []): readonly StepOf[] {
  return numbers.flatMap((number) => {
    const step = plan[number];
    return step ? { group, number, step } : [];
  });
}

/** The data of the steps that it needs as a whole, and the results that it names of those above. */
async function dataFor(deps: InputsDeps, of: StepOf, plan: Plan): Promise<Inputs> {
  const { needs, reads = [], follows = [], items } = of.step;
  const numbers = [...new Set([...reads, ...needs])].filter((other) => !follows.includes(other));
  const all: Inputs[] = [];
  for (const other of others(of, plan, numbers)) {
    const isNeeded = needs.includes(other.number);
    if (!isNeeded && other.step.items !== undefined) continue;
    const inputs = await inputsFromStep(deps, other, plan);
    assertNotSkipped(of, other, inputs);
    const isSplit = items?.kind === "parts" && items.step === other.number;
    all.push(isNeeded && !isSplit ? inputs : { files: [], variables: inputs.variables });
  }
  return joinInputs(all);
}

/** @throws FILE_UNKNOWN if the step names the data of one that `creates` has skipped */
export function assertNotSkipped({ step }: StepOf, other: StepOf, { skipped }: Inputs): void {
  if (!skipped || mayRunAfterFailure(step.condition) || !step.reliesOn?.includes(other.number))
    return;
  const { name } = other.step;
  const message = `it uses the files or results of ${name}, which has none (${skipped}); read that path instead, or retry with --from ${name}.`;
  throw new BlanketError("FILE_UNKNOWN", message);
}

/** Tells a step that may run after a failure how the run has gone so far. */
function runState({ step }: StepOf, plan: Plan, progress: Progress): Environment {
  if (!mayRunAfterFailure(step.condition)) return {};
  const failed = failedSteps(progress, plan);
  const stopped = progress.teardown && (progress.teardown === "timeout" ? "TIMEDOUT" : "STOPPED");
  return {
    BLANKET_RUN_STATE: stopped ?? (failed.length > 0 ? "ERROR" : "SUCCESS"),
    BLANKET_FAILED_STEPS: failed.slice(0, failedStepsNamedMax).join(" "),
  };
}

/** They share the limit on inherited variables with the results. */
const failedStepsNamedMax = 50;

async function holdBack(
  deps: InputsDeps,
  of: StepOf,
  plan: Plan,
  progress: Progress,
  results: Environment,
): Promise<Progress | undefined> {
  const { group, number, step } = of;
  const { spec } = group.decided;
  const given = stepVariables(spec, step, results);
  const variables = { ...given, ...wiredVariables(step, given), ...spec.environment };
  if (!meetsCondition(step, variables)) {
    await assertWholeStep(deps, of, plan, variables);
    return { ...progress, steps: withCode(progress.steps, number, stepCodes.unneeded) };
  }
  if (step.approve === undefined || progress.approvals?.[number] !== undefined) return undefined;
  const text = filledWhole("approve", step.approve, maskDerived(variables, true).variables);
  const question = oneLine(text, limits.questionCharactersMax);
  return withApproval(progress, number, { question, askedAt: Math.round(deps.members.time()) });
}

/** @throws FIELD_INVALID if `only_if` names a variable that only the step's members have */
async function assertWholeStep(deps: InputsDeps, of: StepOf, plan: Plan, variables: Environment) {
  const unset = Object.keys(of.step.onlyIf ?? {}).filter((name) => !Object.hasOwn(variables, name));
  if (unset.length === 0) return;
  const items = await readItems(deps, of, plan).catch((error: unknown) => {
    if (isTemporary(error)) throw error;
  });
  const own = items?.count ? [...itemVariables, ...Object.keys(items.at(0).variables)] : [];
  const name = unset.find((each) => own.includes(each));
  if (name === undefined) return;
  const message = `only_if decides for the whole step, but ${name} differs between its members; test it in the command.`;
  throw new BlanketError("FIELD_INVALID", message);
}

export function needsFor({ group, step }: Pick<StepOf, "group" | "step">): Needs {
  const { spec } = group.decided;
  return needsOf({ ...step.spec, ...personOf(spec), tags: [...step.spec.tags, ...spec.tags] });
}

/** The node that ran the step that `sameNodeAs` names, if one did. @throws NODE_SYNCING */
function hostOf({ replica, members }: InputsDeps, of: StepOf, plan: Plan): string | undefined {
  const { sameNodeAs, sensor } = of.step;
  const [host] = others(of, plan, sameNodeAs === undefined ? [] : [sameNodeAs]);
  if (host === undefined || host.step.items !== undefined) return undefined;
  const node = ownerOf(replica, host);
  if (node === undefined) return undefined;
  // A sensor checks on a node that cannot run its work only while no node can.
  const isUnable = members.isAlive(node) && !members.eligible(needsFor(of)).includes(node);
  return sameNodeAs === sensor && isUnable ? undefined : members.nameOf(node);
}

function ownerOf(replica: Replica, host: StepOf): NodeId | undefined {
  const { steps = "", problems = {}, round = 0 } = host.group.decided.spec.progress ?? {};
  const row = successfulRows(replica, host)[0] ?? currentRows(replica, host)[0];
  const hasFailed = steps[host.number] === stepCodes.failed && problems[host.number] === undefined;
  const isHere = row !== undefined && roundOf(row) === round && (row.node ?? row.finishedAt) !== 0;
  if (hasFailed && !isHere) throw lagging(`the end of ${host.step.name}`);
  return row?.node;
}
