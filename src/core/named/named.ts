import { taskIdOf, type Hash, type TaskId } from "../ids.ts";
import { noType } from "../task/kind.ts";
import type { TaskRecord } from "../task/record.ts";
import { noRetry, withRequirements, type TaskSpec } from "../task/spec.ts";
import type { NamedKind, NamedValues } from "./values.ts";

export function namedId(hash: Hash, kind: NamedKind, name: string): TaskId {
  return taskIdOf(hash, { kind: "key", namespace: kind, key: name });
}

export function valueIn<K extends NamedKind>(
  record: TaskRecord | undefined,
  kind: K,
): NamedValues[K] | undefined {
  const values: Partial<NamedValues> | undefined = record?.decided.spec.named;
  return values?.[kind];
}

/** False for other kinds of records, and for a named record that was deleted. */
export function hasNamedValue({ decided }: TaskRecord): boolean {
  const { named } = decided.spec;
  return named !== undefined && Object.hasOwn(named, named.kind);
}

/** The spec of a named record. Its key makes the key space decide who creates the record. */
export function namedSpec<K extends NamedKind>(
  kind: K,
  name: string,
  value: NamedValues[K] | undefined,
): TaskSpec {
  const spec: TaskSpec = {
    type: noType,
    key: name,
    named: { kind, name, ...(value === undefined ? {} : { [kind]: value }) },
    environment: {},
    tags: [],
    priority: 0,
    onLost: "hold",
    retry: noRetry,
    files: [],
    submittedBy: "",
  };
  return withRequirements(spec, [kind]);
}
