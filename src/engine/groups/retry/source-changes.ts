// Finds the edited sources in a `cwd` that a step may have loaded without naming them.

import type { Person } from "../../../core/access/owner.ts";
import { undefinedIf } from "../../../core/errors.ts";
import { namedIn } from "../../../core/group/named-files.ts";
import {
  type ChangedSource,
  changedSources,
  isSource,
  mayImport,
  type SourcesQuery,
} from "../../../core/group/source-files.ts";
import { textOf } from "../../../core/group/step-text.ts";
import { scriptsRunBy } from "../../../core/job-script/find.ts";
import { limits } from "../../../core/limits.ts";
import type { TaskRecord } from "../../../core/record/record.ts";
import { isSubmittedType, stemOf } from "../../../core/spec/submitted-file.ts";
import { finishedAt } from "../../../core/task/leaves-at.ts";
import type { EnginePorts } from "../../base/ports.ts";
import { existsFor } from "../../execution/person.ts";
import { entryOfTask } from "../../files/submitted-files.ts";
import type { Replica } from "../../replica/replica.ts";
import type { InputsDeps } from "../inputs.ts";
import { currentRows, type StepOf } from "../member-rows.ts";

/** What a member has in common with the others of its step. */
export interface Above {
  /** The groups above it, beginning with the one that is retried. */
  readonly groups: readonly [TaskRecord, ...TaskRecord[]];
  /** Its step has `uses`, or one that runs its workflow. */
  readonly hasUses: boolean;
  readonly ofItems: readonly string[];
}

/** `outer` is that of the step's own group, if that is a member too. */
export async function aboveMembers(replica: Replica, of: StepOf, outer?: Above): Promise<Above> {
  const hasUses = outer?.hasUses === true || of.step.uses !== undefined;
  const own = hasUses || of.step.items === undefined ? [] : await namedByItems(replica, of);
  return {
    groups: outer ? [...outer.groups, of.group] : [of.group],
    hasUses,
    ofItems: sourcesAmong([...(outer?.ofItems ?? []), ...own]).slice(0, limits.itemSourcesMax),
  };
}

/** Those that failed come first, because their files are the ones that get fixed. */
async function namedByItems(replica: Replica, of: StepOf): Promise<readonly string[]> {
  const rows = currentRows(replica, of)
    .toSorted((a, b) => Number(a.bucket === "SUCCESS") - Number(b.bucket === "SUCCESS"))
    .slice(0, limits.itemSourcesMax)
    .flatMap((row) => [row, ...replica.rows.membersOf(row.id)]);
  const paths: string[] = [];
  for (const { id } of rows.slice(0, limits.itemSourcesMax)) {
    const record = await replica.fetch(id);
    paths.push(...Object.keys(record?.namedFiles?.stamps ?? {}));
  }
  return paths;
}

/** What to ask the node of a member. */
export function sourcesQuery(
  { ports, replica }: InputsDeps,
  { groups, ofItems }: Above,
  directory: string,
  { decided, namedFiles }: TaskRecord,
): SourcesQuery {
  const specs = groups.map((group) => group.decided.spec);
  const steps = specs.flatMap((spec) =>
    (entryOfTask(ports, spec)?.type?.steps ?? []).map((step) => {
      const type = step.work.kind === "type" ? step.work.name : undefined;
      const text = textOf(step, type === undefined ? undefined : ports.types.lookup(type)?.type);
      return { name: step.name, type, text, ...namedIn(text, spec.environment, directory) };
    }),
  );
  const types = [...specs, ...steps].flatMap(({ type }) => type ?? []);
  const command = steps.findLast(({ name }) => name === decided.spec.member?.step)?.text ?? "";
  const isOwn = (path: string) =>
    Object.hasOwn(namedFiles?.stamps ?? {}, path) || mayImport(command, path);
  // A job script runs from its upload, so an edit of the original does not reach the member.
  const copied = scriptsRunBy(decided.spec.environment["DEFAULT_COMMAND"] ?? "")
    .filter(({ isUpload }) => isUpload)
    .map(({ path }) => path);
  const [run] = groups;
  const [continued = run.id] = run.decided.spec.progress?.earlier ?? [];
  return {
    directory,
    from: Math.floor((replica.rows.get(continued) ?? run).createdAt),
    until: Math.ceil(finishedAt(run)) || Number.MAX_SAFE_INTEGER,
    ofOthers: sourcesAmong([...steps.flatMap(({ read }) => read), ...copied]).filter(
      (path) => !isOwn(path),
    ),
    ofItems,
    written: sourcesAmong(steps.flatMap(({ written }) => written)),
    typeFiles: [...new Set(types)].map(
      (type) => `${isSubmittedType(type) ? stemOf(type) : type}.toml`,
    ),
  };
}

function sourcesAmong(paths: readonly string[]): readonly string[] {
  return [...new Set(paths)].filter(isSource);
}

/** The newest changes that the person can see on this node. Undefined if they are unknown. */
export async function localSourceChanges(
  ports: EnginePorts,
  person: Person,
  query: SourcesQuery,
): Promise<readonly ChangedSource[] | undefined> {
  const all = await ports.files.listSources(query.directory);
  if (all === undefined) return undefined;
  const seen: ChangedSource[] = [];
  for (const file of await changedSources(all, query)) {
    if (seen.length === limits.namedChangesMax) break;
    const isSeen = await existsFor(ports, person, `${query.directory}/${file.path}`).catch(
      undefinedIf("STORE_UNAVAILABLE"),
    );
    if (isSeen === undefined) return undefined;
    if (isSeen) seen.push(file);
  }
  return seen;
}
