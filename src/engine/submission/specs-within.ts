import type { Plan } from "../../core/group/plan.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { EnginePorts } from "../base/ports.ts";
import { readWholeBlob } from "../files/blob-text.ts";

/** The spec, then those of its steps at any depth, as far as this node has their plans. */
export async function specsWithin(ports: EnginePorts, spec: TaskSpec): Promise<TaskSpec[]> {
  const specs = [spec];
  const read = new Set<string>();
  for (const { workflow } of specs) {
    if (workflow === undefined || read.has(workflow.plan)) continue;
    read.add(workflow.plan);
    if (!(await ports.files.hasBlob(workflow.plan))) continue;
    const text = new TextDecoder().decode(await readWholeBlob(ports, workflow.plan));
    specs.push(...(JSON.parse(text) as Plan).map((step) => step.spec));
  }
  return specs;
}
