// Checks a submitted file, at its submission and whenever it is planned again.

import { BlanketError } from "../../core/errors.ts";
import { declaredRule, validTypes, assertPoolKnown } from "../../core/pool/membership.ts";
import {
  needsAdmin,
  keyRefusal,
  storedKeyRefusal,
  withOwnPools,
} from "../../core/rights/file-rights.ts";
import { sealedEnvironmentOf } from "../../core/spec/file-reference.ts";
import { type TaskSpec, requiring, featuresOfFiles } from "../../core/spec/spec.ts";
import type { PlainSubmission, CheckContext } from "../../core/spec/submission.ts";
import {
  authorOf,
  withoutFileParts,
  isFilePart,
  type TaskFiles,
  includesOf,
  runTypeName,
  submittedIncludesDirectory,
  versionOfFile,
} from "../../core/spec/submitted-file.ts";
import type { TaskType } from "../../core/task-type/task-type.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import { tooStrictToSeal } from "../../core/task/sealed-environment.ts";
import { type SubmittedFileDeps, readSubmittedFile } from "../files/submitted-files.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import { type PinPlanDeps, pinsFor, nodeWithType } from "./pin-plan.ts";
import { givenHash, assertSpecSize, typeInvalid } from "./submission-spec.ts";

export interface CheckFileDeps extends PinPlanDeps {
  readonly named: NamedIndex;
}

type ValidEntry = TypeEntry & { readonly type: TaskType };

/**
 * Runs `check`, the ordinary check of a submission, as if the file were a cluster type.
 * @throws TYPE_UNKNOWN, SCOPE_EXCEEDED, and the errors of `allowedFile` and `check`
 */
export async function specOfFile(
  deps: CheckFileDeps,
  submission: PlainSubmission,
  { step }: CheckContext,
  check: (deps: CheckFileDeps, submission: PlainSubmission) => Promise<TaskSpec>,
): Promise<TaskSpec> {
  assertRunExists(deps, submission.type);
  const entry = await allowedFile(deps, submission);
  const { type } = entry;
  // A step with `uses` has no included files of its own.
  if (step === undefined) assertIncludesUploaded(entry);
  const sealed = sealedEnvironmentOf(submission);
  if (sealed && type.isStrict) throw tooStrictToSeal(type.name);
  const { isAdmin, maxPriority = Infinity } = authorOf(submission);
  const reached = await reachedTypes(deps, type);
  const secret = isAdmin ? undefined : reached.find(({ secrets }) => secrets.length > 0);
  if (secret)
    throw needsAdmin(type.name, "secrets", `uses secrets through the type ${secret.name}`);
  const isAbove = reached.flatMap(prioritiesIn).some((priority) => priority > maxPriority);
  const spec = await check(withEntry(deps, entry), {
    // The priority of a run replaces those of its steps.
    ...(isAbove && { priority: Math.min(type.priority, maxPriority) }),
    ...submission,
    files: withoutFileParts(submission).filter((file) => file !== sealed),
  });
  const parts = submission.files.filter(isFilePart);
  const given = submission.key !== undefined && {
    givenHash: givenHash(deps.ports.hash, submission),
  };
  const whole = { ...spec, ...given, files: [...parts, ...spec.files] };
  assertSpecSize(whole);
  return requiring(whole, ...featuresOfFiles(parts));
}

/** @throws TYPE_INVALID, and the errors of `readSubmittedFile` */
export async function validFile(deps: SubmittedFileDeps, task: TaskFiles): Promise<ValidEntry> {
  const entry = await readSubmittedFile(deps, task);
  // A table that must go needs no other correction.
  if (entry.type === undefined) throw storedKeyRefusal(entry) ?? typeInvalid(entry);
  return { ...entry, type: entry.type };
}

/** The file as its author may run it. @throws SCOPE_EXCEEDED, POOL_UNKNOWN, TYPE_INVALID */
export async function allowedFile(deps: CheckFileDeps, task: TaskFiles): Promise<ValidEntry> {
  const entry = await validFile(deps, task);
  const author = authorOf(task);
  const refusal = keyRefusal(entry, author);
  if (refusal) throw refusal;
  const type = withOwnPools(entry.type, author, (pool) => {
    const concurrency = declaredRule(pool, validTypes(deps.ports.types.all())) ?? { pool };
    assertPoolKnown({ concurrency }, (name) => deps.named.get("pool", name));
    return concurrency;
  });
  return { ...entry, type, includes: includesOf(task) };
}

/** The type, and the valid types that its steps run at any depth. @throws NODE_AWAY */
export async function reachedTypes(
  deps: PinPlanDeps,
  root: TaskType,
): Promise<readonly TaskType[]> {
  const reached = new Map([[root.name, root]]);
  // The loop also visits the entries that are added meanwhile.
  for (const type of reached.values()) {
    for (const [name, pin] of await pinsFor(deps, type)) {
      if (pin?.entry.type && !reached.has(name)) reached.set(name, pin.entry.type);
    }
  }
  return [...reached.values()];
}

function prioritiesIn({ priority, steps = [] }: TaskType): readonly number[] {
  const keys = steps.map(({ work }) => (work.kind === "inline" ? work.type : work.overrides));
  return [priority, ...keys.flatMap((each) => each.priority ?? [])];
}

function assertRunExists(deps: CheckFileDeps, type: string): void {
  if (deps.ports.types.lookup(runTypeName) ?? nodeWithType(deps, runTypeName)) return;
  const message = `a file can be submitted only if \`blanket run\` works, but no live node has the type ${runTypeName}; add that type, or store ${type} with \`blanket apply\`.`;
  throw new BlanketError("TYPE_UNKNOWN", message, { type: runTypeName });
}

function assertIncludesUploaded({ name, type, includes = [] }: ValidEntry): void {
  const details = { name: submittedIncludesDirectory };
  if (includes.some(({ path, unpack }) => path === "." && !unpack)) {
    const message = `${submittedIncludesDirectory} must be a directory; upload each included file below it.`;
    throw new BlanketError("UPLOAD_INVALID", message, details);
  }
  if (type.filesToInclude.length === 0 || includes.length > 0) return;
  const message = `${name} has files_to_include, but no such file was uploaded; check its patterns, or upload the files below ${submittedIncludesDirectory}/.`;
  throw new BlanketError("UPLOAD_INVALID", message, details);
}

function withEntry(deps: CheckFileDeps, entry: TypeEntry): CheckFileDeps {
  const { ports, typeVersions } = deps;
  const pin = { entry, version: versionOfFile(entry.digest) };
  const lookup = (name: string, version?: string) =>
    name === entry.name ? entry : ports.types.lookup(name, version);
  const pinOf = (name: string) => (name === entry.name ? pin : typeVersions.pinOf(name));
  return {
    ...deps,
    ports: { ...ports, types: { ...ports.types, lookup } },
    typeVersions: { ...typeVersions, pinOf },
  };
}
