import { canonicalText } from "../../core/canonical.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { checkSubmission } from "../../core/task-type/environment.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { CheckStep } from "./plan-step.ts";

/**
 * For the steps of one submission, at all depths: checks a type again only if it gets other
 * variables or options. Otherwise the work would multiply with each level of nesting.
 */
export function checkingOnce({ types, hash }: EnginePorts, check: CheckStep): CheckStep {
  const specs = new Map<string, TaskSpec>();
  const unsetByType = new Map<string, readonly string[] | undefined>();
  return async (submission, context) => {
    const { deferred = [], within = [], step } = context;
    if (step !== undefined) return check(submission, context);
    const { type } = submission;
    if (!unsetByType.has(type)) unsetByType.set(type, unsetVariables(types, type));
    // Each step reads other results, but only those that the type needs can change its check.
    const promised =
      unsetByType.get(type)?.filter((name) => deferred.some((each) => name.startsWith(each))) ??
      deferred;
    // A type that has passed is in no cycle, so only the depth of `within` matters.
    const key = hash(
      canonicalText([submission, { ...context, deferred: promised, within: within.length }]),
    );
    const spec = specs.get(key) ?? (await check(submission, context));
    specs.set(key, spec);
    return spec;
  };
}

/**
 * The variables without a default in a type and all types below it. Undefined if one is not here.
 */
function unsetVariables(types: EnginePorts["types"], name: string): readonly string[] | undefined {
  const names = new Set([name]);
  const unset = new Set<string>();
  for (const each of names) {
    const type = types.lookup(each)?.type;
    if (type === undefined) return undefined;
    for (const work of [
      { kind: "inline", type } as const,
      ...(type.steps ?? []).map((step) => step.work),
    ]) {
      if (work.kind === "type") names.add(work.name);
      else for (const problem of checkSubmission(work.type, {})) unset.add(problem.name);
    }
  }
  return [...unset];
}
