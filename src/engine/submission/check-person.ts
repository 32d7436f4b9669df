import { personOf } from "../../core/access/person.ts";
import { personRefusal } from "../../core/driver/accounts.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { EnginePorts } from "../base/ports.ts";
import { specsWithin } from "./specs-within.ts";

/**
 * Refuses a person's task if it, or a step at any depth, has a driver that cannot run it as them.
 * Each start checks this again. @throws FIELD_INVALID
 */
export async function assertDriversRunPerson(ports: EnginePorts, spec: TaskSpec): Promise<void> {
  if (spec.account === undefined) return;
  for (const { driver } of await specsWithin(ports, spec)) {
    const refusal = driver && personRefusal({ driver, ...personOf(spec) });
    if (refusal) throw refusal;
  }
}
