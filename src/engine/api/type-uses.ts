// What a new version of a task type means for the rest of the cluster.

import { typeWarnings } from "../../core/group/type-warnings.ts";
import { scheduleSourceOf } from "../../core/named/applied-type.ts";
import { secretNamesOf } from "../../core/spec/file-reference.ts";
import { checkSubmission } from "../../core/task-type/environment.ts";
import type { TaskType } from "../../core/task-type/task-type.ts";
import type { LoadedType } from "../../core/task-type/type-entry.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import type { NamedIndex } from "../replica/named-index.ts";

interface TypeUsesDeps {
  readonly ports: EnginePorts;
  readonly members: Members;
  readonly named: NamedIndex;
}

/** The warnings of `blanket validate`, given the types that the cluster has now. */
export function fileWarnings(
  { ports, members }: TypeUsesDeps,
  loaded: LoadedType,
): readonly string[] {
  // Only a workflow gets such warnings, and listing the types reads their directories.
  if (loaded.type?.steps === undefined) return [];
  const here = [loaded, ...ports.types.all()].map(({ name, document }) => ({ ...document, name }));
  const elsewhere = members.all().flatMap(({ member }) => Object.keys(member.types));
  return typeWarnings(loaded, [...here, ...elsewhere.map((name) => ({ name }))]);
}

/** `replaced` are the schedules that the type's own file is about to write. */
export function brokenSchedules(
  { named }: TypeUsesDeps,
  type: TaskType,
  replaced: readonly { readonly name: string }[],
): readonly string[] {
  return named.all("schedule").flatMap(({ name, value: { definition } }) => {
    const { task, source, title = name } = definition;
    if (task.type !== type.name || source === scheduleSourceOf(type.name)) return [];
    if (replaced.some((other) => other.name === name)) return [];
    const [problem] = checkSubmission(type, task.environment, secretNamesOf(task));
    return problem ? `the schedule ${title} cannot run with this version: ${problem.message}` : [];
  });
}
