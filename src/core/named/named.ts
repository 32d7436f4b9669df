import { taskIdOf, type Hash, type TaskId } from "../ids.ts";
import type { FileReference } from "../task/file-reference.ts";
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
  // The value is in the field that the kind names, and is absent if the record was deleted.
  return (record?.decided.spec.named as Partial<NamedValues> | undefined)?.[kind];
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
  const values: Partial<NamedValues> = value === undefined ? {} : { [kind]: value };
  const spec: TaskSpec = {
    type: noType,
    key: name,
    named: { kind, name, ...values },
    environment: {},
    tags: [],
    priority: 0,
    onLost: "hold",
    retry: noRetry,
    files: filesOf(values),
    submittedBy: "",
  };
  return withRequirements(spec, [kind]);
}

/**
 * The uploads that a value refers to. As the spec's files, they are kept on the record's voters.
 */
function filesOf({ schedule, type }: Partial<NamedValues>): readonly FileReference[] {
  return schedule?.definition.task.files ?? type?.includes ?? [];
}
