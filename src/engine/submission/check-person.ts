import { personOf } from "../../core/access/person.ts";
import { personRefusal } from "../../core/driver/accounts.ts";
import type { Plan } from "../../core/group/plan.ts";
import type { TaskSpec } from "../../core/task/spec.ts";
import type { EnginePorts } from "../base/ports.ts";
import { readWholeBlob } from "../files/blob-text.ts";

/**
 * Refuses a person's task if it, or a step at any depth, has a driver that cannot run it as them.
 * Each start checks this again. @throws FIELD_INVALID
 */
export async function assertDriversRunPerson(ports: EnginePorts, spec: TaskSpec): Promise<void> {
  if (spec.account === undefined) return;
  const specs = [spec];
  const read = new Set<string>();
  for (const { workflow, driver } of specs) {
    const refusal = driver && personRefusal({ driver, ...personOf(spec) });
    if (refusal) throw refusal;
    if (workflow === undefined || read.has(workflow.plan)) continue;
    read.add(workflow.plan);
    // The node that takes an edit may lack the plan.
    if (!(await ports.files.hasBlob(workflow.plan))) continue;
    const text = new TextDecoder().decode(await readWholeBlob(ports, workflow.plan));
    specs.push(...(JSON.parse(text) as Plan).map((step) => step.spec));
  }
}
