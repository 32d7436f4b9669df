import type { TaskSpec } from "../../core/spec/spec.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Replica } from "../replica/replica.ts";
import { entryOfTask } from "./submitted-files.ts";

interface DependencyNamesDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
}

/** The directories of `inputs/` that belong to what the task, or a group around it, waits for. */
export function dependencyNames(
  deps: DependencyNamesDeps,
  { after = [], member }: TaskSpec,
): readonly string[] {
  const own = after.map(({ name }) => name);
  const group = member && deps.replica.live(member.group)?.working.decided.spec;
  if (group === undefined) return own;
  const steps = entryOfTask(deps.ports, group)?.type?.steps;
  const needs = steps?.find(({ name }) => name === member?.step)?.needs ?? [];
  return [...own, ...needs, ...dependencyNames(deps, group)];
}
