import {
  type Enforcement,
  type LimitMethod,
  limitMethods,
  type RunLimits,
} from "../../core/resources/enforcement.ts";
import { countOf, type Fields, objectOf, textOf } from "./line-fields.ts";

/** Reads the optional field `limits`, ready to be spread. */
export function limitsFieldOf(line: Fields): { readonly limits?: RunLimits } {
  if (line["limits"] === undefined) return {};
  const fields = objectOf(line["limits"], "limits");
  const given = ["milliCpus", "memoryBytes", "pids"].filter((name) => fields[name] !== undefined);
  const amounts = Object.fromEntries(given.map((name) => [name, countOf(fields, name)]));
  const { oomPolicy } = fields;
  const isKnown = oomPolicy === "continue" || oomPolicy === "item";
  return { limits: { ...amounts, ...(isKnown && { oomPolicy }) } };
}

export function enforcementOf(fields: Fields): Enforcement {
  const methodOf = (name: string): LimitMethod =>
    limitMethods.find((method) => method === fields[name]) ?? "none";
  return {
    memory: methodOf("memory"),
    cpus: methodOf("cpus"),
    pids: methodOf("pids"),
    ...(fields["reason"] === undefined ? {} : { reason: textOf(fields, "reason") }),
  };
}
