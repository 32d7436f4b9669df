// The nodes, tasks and resources of a job. A batch system runs a script once, and its launcher
// starts the tasks on their nodes. Blanket has no launcher, so the user chooses: once on one node
// with the resources of all, or once on each node of a gang.

import { amountOf, millicoresPerCpu, type Resources } from "../resources/resources.ts";
import type { Submission } from "../spec/submission.ts";
import type { Amount } from "./option.ts";
import { type JobScript, refusedLine, requested } from "./read.ts";

type Options = Pick<JobScript, "options">;

export interface Layout {
  readonly nodes: number;
  /** How many of the script's nodes each of those stands for. */
  readonly merged: number;
  readonly tasksPerNode: number;
}

export const resourceNames = ["gpus", "cpus", "memory"] as const;

/** A total of tasks takes precedence over a number for each node, as in sbatch. */
export function layoutOf(script: Options, gang?: number): Layout {
  const amounts = script.options.flatMap(({ request }) => request?.tasks ?? []);
  const countPer = (unit: Amount["per"]) => amounts.findLast(({ per }) => per === unit)?.count;
  const nodes = gang ?? 1;
  const merged = gang === undefined ? requested(script, "nodes") || 1 : 1;
  const tasks = countPer("job") ?? (countPer("node") ?? 1) * nodes * merged;
  return { nodes, merged, tasksPerNode: Math.max(1, Math.ceil(tasks / nodes)) };
}

export function isParallel(script: Options): boolean {
  const { merged, tasksPerNode } = layoutOf(script);
  return merged > 1 || tasksPerNode > 1;
}

/** @throws FIELD_INVALID if the job is parallel, and the submission does not say how it runs */
export function assertLayoutChosen(
  script: Options,
  { gang, resources }: Pick<Submission, "gang" | "resources">,
): void {
  if (!isParallel(script) || gang !== undefined || resources?.["cpus"] !== undefined) return;
  const layout = layoutOf(script);
  const { merged: nodes, tasksPerNode: tasks } = layout;
  const { line = 0 } =
    script.options.findLast(({ request }) =>
      nodes > 1 ? request?.nodes : (request?.tasks?.count ?? 0) > 1,
    ) ?? {};
  const cpus = amountOf(resourcesOf(script, layout), "cpus") / millicoresPerCpu || 1;
  const once = `pass --cpus ${cpus} to run the script once, on one node`;
  const problem =
    nodes > 1
      ? `asks for ${nodes} nodes; ${once}, or --nodes ${nodes} --gang to run a copy on each`
      : `asks for ${tasks} tasks; ${once} with the CPUs of all`;
  throw refusedLine(line, problem);
}

/**
 * What each node needs. If several options ask for one resource, the largest counts. An amount in
 * `given` overrides the script, and 0 there asks for none.
 */
export function resourcesOf(script: Options, layout: Layout, given: Resources = {}) {
  const { nodes, merged, tasksPerNode } = layout;
  const resources: Record<string, number> = { ...given };
  function totalOf({ count, per }: Amount): number {
    const cpus = Math.ceil(amountOf(resources, "cpus") / millicoresPerCpu) || 1;
    const gpus = amountOf(resources, "gpus") || 1;
    const factors = { job: 1 / nodes, node: merged, task: tasksPerNode, cpu: cpus, gpu: gpus };
    return Math.ceil(count * factors[per]);
  }
  for (const name of resourceNames.filter((one) => given[one] === undefined)) {
    const totals = script.options.flatMap(({ request }) => request?.[name] ?? []).map(totalOf);
    const least = name === "cpus" && tasksPerNode > 1 ? tasksPerNode : 0;
    const total = Math.max(least, ...totals) * (name === "cpus" ? millicoresPerCpu : 1);
    resources[name] = Math.min(total, Number.MAX_SAFE_INTEGER);
  }
  const wanted = Object.entries(resources).filter(([, amount]) => amount > 0);
  return wanted.length === 0 ? undefined : Object.fromEntries(wanted);
}
