import { BlanketError } from "../../core/errors.ts";
import { assertBatchesHideNothing, assertReadsNoColumn } from "../../core/group/batch/refusals.ts";
import { placeIn, stepVariables } from "../../core/group/member-records.ts";
import { arrayPlan, type Plan, type PlanStep } from "../../core/group/plan.ts";
import type { StepPreview, SubmissionPreview } from "../../core/group/view.ts";
import { taskIdOf } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { firstRecord } from "../../core/record/record.ts";
import { itemsLabel } from "../../core/spec/batch.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { type Environment, mergedEnvironment } from "../../core/task-type/environment.ts";
import { maskDerived } from "../../core/task-type/mask.ts";
import { describeCondition } from "../../core/task-type/step-controls.ts";
import { renderTemplate, templateNames } from "../../core/task-type/template.ts";
import { entryOfTask } from "../files/submitted-files.ts";
import { isTemporary } from "./availability.ts";
import type { InputsDeps } from "./inputs.ts";
import type { StepOf } from "./member-rows.ts";
import { readItems } from "./read-items.ts";
import { findUsedFiles } from "./used-files.ts";

const single = { total: 1, items: { kind: "list", items: [] } } as const;

/** What a checked spec would run. Values that look like secrets are masked. @throws NODE_AWAY */
export async function previewOf(
  deps: InputsDeps,
  spec: TaskSpec,
): Promise<Omit<SubmissionPreview, "warnings">> {
  const { ports, options } = deps;
  const plan: Plan = isGroup(spec)
    ? await deps.plans.of(spec)
    : arrayPlan(spec, single).map(({ items: _items, ...step }) => step);
  // No task has this number, and the record is never stored.
  const number = { origin: options.nodeId, boot: 0, seq: 0 };
  const id = taskIdOf(ports.hash, { kind: "origin", ...number });
  const group = firstRecord(ports.hash, {
    id,
    ...number,
    createdAt: 0,
    spec,
    voters: [],
    fast: undefined,
  });
  const steps: StepPreview[] = [];
  let first: Environment | undefined;
  for (const [position, step] of plan.entries()) {
    const { count, members, problem } = await membersOf(
      deps,
      { group, number: position, step },
      plan,
    );
    first ??= members[0];
    steps.push({
      name: step.name,
      type: step.spec.type,
      needs: [...step.needs, step.sensor ?? []].flat().map((need) => plan[need]?.name ?? ""),
      if: step.condition,
      onlyIf: describeCondition(step) || null,
      count,
      items: step.items ? members.map((variables) => variables["BLANKET_ITEM"] ?? "") : [],
      problem,
    });
  }
  return { command: spec.workflow ? null : commandOf(deps, spec, first), steps };
}

/** `members` has the masked variables of the first few. */
async function membersOf(deps: InputsDeps, of: StepOf, plan: Plan) {
  const { spec } = of.group.decided;
  const { step } = of;
  const unknown = { count: null, members: [], problem: null };
  if (hasLateItems(step, plan)) return unknown;
  try {
    const items = await readItems(deps, of, plan);
    assertReadsNoColumn(step, items);
    if (step.batch !== undefined) assertBatchesHideNothing(items);
    await findUsedFiles(deps, of, items);
    const count = items?.count ?? step.spec.array?.total ?? 1;
    const members = Array.from(
      { length: Math.min(count, limits.previewItemsMax) },
      (_, position) => {
        const place = placeIn(items, position);
        const { variables } = maskDerived(stepVariables(spec, step, {}, place), true);
        const size = place?.item.batch?.length;
        if (size === undefined) return variables;
        return { ...variables, BLANKET_ITEM: itemsLabel(variables["BLANKET_ITEM"] ?? "", size) };
      },
    );
    return { count, members, problem: null };
  } catch (error) {
    if (!(error instanceof BlanketError) || isTemporary(error)) throw error;
    // A dependency may provide the file or the variable.
    if (spec.after !== undefined) return unknown;
    return {
      ...unknown,
      problem: maskDerived(stepVariables(spec, step), true).text(error.message),
    };
  }
}

/** Whether its items come from the outputs of a step. */
function hasLateItems({ items }: PlanStep, plan: Plan): boolean {
  if (items === undefined || !("step" in items)) return false;
  const source = plan[items.step];
  return items.kind !== "follow" || source === undefined || hasLateItems(source, plan);
}

function commandOf({ ports }: InputsDeps, spec: TaskSpec, given: Environment = {}): string | null {
  const type = entryOfTask(ports, spec)?.type;
  if (type === undefined) return null;
  const { variables } = maskDerived(mergedEnvironment(type, given), true);
  const isKnown = templateNames(type.command).every((name) => Object.hasOwn(variables, name));
  return isKnown ? renderTemplate(type.command, variables) : type.command.source;
}
