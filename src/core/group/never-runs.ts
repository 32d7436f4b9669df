// Finds the steps whose conditions contradict each other. If in doubt, a step may run.

import { mergedEnvironment } from "../task-type/environment.ts";
import type { Step, TaskType, TypeProblem } from "../task-type/task-type.ts";
import { variablePrefix } from "./plan.ts";
import { isSensor } from "./step-data.ts";
import { stepsAbove } from "./step-order.ts";

type Links = (step: Step) => readonly Step[];

/** Names only the first such step of a chain, because those below it have the same cause. */
export function neverRunProblems(workflow: TaskType): readonly TypeProblem[] {
  const steps = (workflow.steps ?? []).filter((step) => !isSensor(step));
  const byName = new Map(steps.map((step) => [step.name, step]));
  const needsOf: Links = ({ needs }) => needs.flatMap((name) => byName.get(name) ?? []);
  const required: Links = (step) => (step.condition === "success" ? needsOf(step) : []);
  const sourceOf = variableSources(workflow, needsOf);
  const dead = new Set<Step>();
  return steps.flatMap((step) => {
    const ran = [step, ...stepsAbove(step, required)];
    if (ran.some((other) => dead.has(other))) return [];
    const why = handlerConflict(ran) ?? valueConflict(ran, sourceOf);
    if (why === undefined) return [];
    dead.add(step);
    const message = `the step ${step.name} of ${workflow.name} can never run, because ${why}; to run it after a skipped step, set if = "no_failure".`;
    return { key: `steps.${step.name}`, message };
  });
}

/** `ran` has a step, and then all that must succeed before it. */
function handlerConflict(ran: readonly Step[]): string | undefined {
  const succeeded = new Set(ran.slice(1).map(({ name }) => name));
  // A follower also runs if the array has failed for other items.
  for (const { items } of ran) if (items?.kind === "follow") succeeded.delete(items.step);
  const handler = ran.find(
    ({ condition, needs }) => condition === "failure" && needs.every((one) => succeeded.has(one)),
  );
  if (handler === undefined) return undefined;
  return `it needs the success of ${handler.needs.join(", ")} and of ${handler.name}, which runs only after a failure there`;
}

function valueConflict(
  ran: readonly Step[],
  sourceOf: (step: Step, variable: string) => string,
): string | undefined {
  const seen = new Map<string, { readonly values: readonly string[]; readonly by: string }>();
  for (const step of ran.toReversed()) {
    for (const [variable, wanted] of Object.entries(step.onlyIf ?? {})) {
      const source = sourceOf(step, variable);
      const before = seen.get(source);
      const values = before?.values.filter((value) => wanted.includes(value)) ?? wanted;
      if (before && values.length === 0)
        return `no value of ${variable} meets the only_if of ${before.by} and that of ${step.name}`;
      if (values.length === before?.values.length) continue;
      seen.set(source, { values, by: before ? `${before.by}, ${step.name}` : step.name });
    }
  }
  return undefined;
}

/** Two steps with the same source for a variable see the same value. */
function variableSources(workflow: TaskType, needsOf: Links) {
  const shared = mergedEnvironment(workflow, {});
  const known = new Map<string, string>();
  return (step: Step, variable: string): string => {
    const key = `${step.name} ${variable}`;
    if (step.templates?.[variable] !== undefined || variable.startsWith("BLANKET_")) return key;
    const { work } = step;
    const own =
      work.kind === "type" ? work.overrides.environment : mergedEnvironment(work.type, {});
    const writers = () =>
      [...stepsAbove(step, needsOf)]
        .flatMap(({ name }) => (variable.startsWith(variablePrefix(name)) ? name : []))
        .toSorted();
    const source =
      known.get(key) ?? JSON.stringify([variable, own[variable] ?? shared[variable], writers()]);
    known.set(key, source);
    return source;
  };
}
