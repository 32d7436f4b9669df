import {
  alwaysFeature,
  accountsFeature,
  submittedFilesFeature,
  sealedRunsFeature,
  sharedPortsFeature,
  taskSecretsFeature,
} from "../features.ts";
import { taskIdOf, type Hash, type TaskId } from "../ids.ts";
import { noType } from "../record/kind.ts";
import type { TaskRecord } from "../record/record.ts";
import { isSharedPort } from "../resources/ports.ts";
import {
  type FileReference,
  sealedEnvironmentOf,
  secretUploadsOf,
} from "../spec/file-reference.ts";
import { isAlways } from "../spec/schedule-definition.ts";
import { type NamedHeader, noRetry, type TaskSpec, withRequirements } from "../spec/spec.ts";
import { isSubmittedType } from "../spec/submitted-file.ts";
import type { NamedKind, NamedValues } from "./values.ts";

export function namedId(hash: Hash, kind: NamedKind, name: string): TaskId {
  return taskIdOf(hash, { kind: "key", namespace: kind, key: name });
}

export function valueIn<K extends NamedKind>(
  record: TaskRecord | undefined,
  kind: K,
): NamedValues[K] | undefined {
  const named = record?.decided.spec.named;
  return named && (valueOf(named, kind) as NamedValues[K] | undefined);
}

/**
 * The value is in the field that the kind names, and is absent if the record was deleted. An
 * `@always` schedule is in the field `always`, and a person's schedule is in `personal`.
 */
export function valueOf(named: NamedHeader, kind: string = named.kind): unknown {
  const fields: Readonly<Record<string, unknown>> = named;
  if (Object.hasOwn(fields, kind)) return fields[kind];
  return kind === "schedule" ? (fields["personal"] ?? fields["always"]) : undefined;
}

/**
 * Whether the record holds a user's data. False for other kinds of records, for a deleted one, and
 * for `accounts`, which describes the nodes of one cluster.
 */
export function hasNamedValue({ decided }: TaskRecord): boolean {
  const { named } = decided.spec;
  return named !== undefined && named.kind !== "accounts" && valueOf(named) !== undefined;
}

/** The spec of a named record. Its key makes the key space decide who creates the record. */
export function namedSpec<K extends NamedKind>(
  kind: K,
  name: string,
  value: NamedValues[K] | undefined,
): TaskSpec {
  const values: Partial<NamedValues> = value === undefined ? {} : { [kind]: value };
  const named = { kind, name, ...storedFields(values) };
  const spec: TaskSpec = {
    type: noType,
    key: name,
    named,
    environment: {},
    tags: [],
    priority: 0,
    onLost: "hold",
    retry: noRetry,
    files: filesOf(values),
    submittedBy: "",
  };
  return withRequirements(spec, featuresOfNamed(named));
}

function storedFields(values: Partial<NamedValues>) {
  const { schedule } = values;
  if (schedule?.account !== undefined) return { personal: schedule };
  return schedule && isAlways(schedule.definition) ? { always: schedule } : values;
}

export function featuresOfNamed(named: NamedHeader): readonly string[] {
  const { schedule, personal, always } = named as Partial<
    Record<"schedule" | "personal" | "always", NamedValues["schedule"]>
  >;
  const {
    type = "",
    files = [],
    ports = [],
  } = (schedule ?? personal ?? always)?.definition.task ?? {};
  return [
    ...featuresOfKind(named),
    ...(isSubmittedType(type) ? [submittedFilesFeature] : []),
    ...(sealedEnvironmentOf({ files }) ? [sealedRunsFeature] : []),
    ...(secretUploadsOf({ files }).length > 0 ? [taskSecretsFeature] : []),
    ...(ports.some(isSharedPort) ? [sharedPortsFeature] : []),
  ];
}

function featuresOfKind(named: NamedHeader): readonly string[] {
  if ("personal" in named) return [named.kind, accountsFeature];
  return "always" in named ? [named.kind, alwaysFeature] : [named.kind];
}

/**
 * The uploads that a value refers to. As the spec's files, they are kept on the record's voters.
 */
function filesOf(values: Partial<NamedValues>): readonly FileReference[] {
  const { schedule, type, "data-version": version } = values;
  if (version !== undefined) return [{ path: "manifest", ...version.manifest }];
  return schedule?.definition.task.files ?? type?.includes ?? [];
}
