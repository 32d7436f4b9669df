// The environment of `run --here --detach`. It holds credentials, and every node stores every task,
// so it is an encrypted upload, whose key is a secret (docs/security.md#sealed-environments).

import { isBatchDriver, isInContainer } from "../driver/choice.ts";
import { BlanketError } from "../errors.ts";
import { sealedRunsFeature } from "../features.ts";
import { type FileReference, sealedEnvironmentOf } from "../spec/file-reference.ts";
import { featuresOfFiles, requiring, type TaskSpec, withOptionsApplied } from "../spec/spec.ts";
import type { Submission } from "../spec/submission.ts";
import { featuresOfFields, fieldsWhere } from "../spec/user-fields.ts";
import { changedFields, type TaskEdit } from "./edit.ts";

/** The content of the upload, as JSON. `key` is the name of a secret. */
export interface Envelope {
  readonly key: string;
  readonly keyId: string;
  readonly data: string;
}

export const envelopeLabel = "environment";

const keyPrefix = "BLANKET_SEALED_";

export function isSealingKey(secretName: string): boolean {
  return secretName.startsWith(keyPrefix);
}

/** Each cluster secret gets a key of its own, so a node that was locked out reads no later one. */
export function sealingKeyName(clusterKeyId: string): string {
  return keyPrefix + clusterKeyId;
}

/** @throws FIELD_INVALID */
export function withSealedEnvironment(before: TaskSpec, upload: FileReference): TaskSpec {
  const spec = withOptionsApplied({ ...before, files: [...before.files, upload] });
  const ofSteps = spec.workflow ? [sealedRunsFeature] : [];
  return requiring(spec, ...ofSteps, ...featuresOfFields(spec), ...featuresOfFiles([upload]));
}

export function tooStrictToSeal(type: string): BlanketError {
  const message = `${type} has a strict environment, so it cannot take yours; leave out --here, and pass the declared variables.`;
  return new BlanketError("ENVIRONMENT_INVALID", message, { field: "sealedEnvironment" });
}

/** What a sealed upload holds, and how its owner can replace it. */
export function describeSealed({ secret }: FileReference): { what: string; advice: string } {
  if (secret === undefined)
    return {
      what: "the task's sealed environment",
      advice: "submit it again with `blanket run --here --detach`",
    };
  return { what: `the task's secret ${secret}`, advice: `retry it with --secret ${secret}` };
}

export function sealedUploadGone(upload: FileReference): BlanketError {
  const { what, advice } = describeSealed(upload);
  return new BlanketError("FILES_GONE", `no node has ${what}; ${advice}.`);
}

/** The task waits for a node that has this directory, even if there is none. */
export function requiredDirectory(spec: TaskSpec): string | undefined {
  return spec.cwd !== undefined && hasCallersEnvironment(spec) ? spec.cwd : undefined;
}

/** Whether the task comes from `run --here`, with or without `--detach`. */
export function hasCallersEnvironment(spec: TaskSpec): boolean {
  return spec.here === true || sealedEnvironmentOf(spec) !== undefined;
}

/** Whether the command gets the functions that its caller's shell has exported. */
export function takesFunctions(spec: TaskSpec): boolean {
  // The scripts that start a container's or a batch job's command cannot set their names.
  return hasCallersEnvironment(spec) && !isInContainer(spec) && !isBatchDriver(spec.driver);
}

/** These change when and where a task runs, but not what runs. */
const placementFields: ReadonlySet<string> = new Set<keyof TaskEdit>([
  "tags",
  ...fieldsWhere({
    name: true,
    labels: true,
    priority: true,
    notBefore: true,
    expires: true,
    timeoutMs: true,
    onLost: true,
    retries: true,
    cwd: false,
    stdin: false,
    tty: false,
    interactive: false,
    here: false,
    ports: false,
    notify: true,
    outputs: false,
    killGraceMs: true,
    checkpointPaths: false,
    data: false,
    resources: true,
    oomPolicy: true,
    gpuMemory: true,
    gpuModel: true,
    preemptible: true,
    pool: true,
    driver: false,
    image: false,
    driverOptions: false,
  }),
]);

/** Whether the task has a sealed environment, or secrets of its submitter. */
export function hasSealedVariables({ files }: Pick<TaskSpec, "files">): boolean {
  return files.some(({ isEnvironment }) => isEnvironment);
}

/** Any other change could run that person's code with the credentials. @throws SCOPE_EXCEEDED */
export function assertOthersMayEdit(spec: TaskSpec, owner: string, edit: TaskEdit): void {
  const field = changedFields(edit).find((name) => !placementFields.has(name));
  if (field === undefined) return;
  if (edit.secrets !== undefined) {
    const message = `the task belongs to ${owner}, who could read a secret that you give it; submit a task of your own.`;
    throw new BlanketError("SCOPE_EXCEEDED", message, { field: "secrets", owner });
  }
  if (!hasSealedVariables(spec)) return;
  const what = sealedEnvironmentOf(spec) ? "the environment" : "secrets";
  const message = `the task runs with ${what} of ${owner}, so only ${owner} can change what it runs; submit a task of your own.`;
  throw new BlanketError("SCOPE_EXCEEDED", message, { field, owner });
}

/** For a change to the task of somebody else's schedule. @throws SCOPE_EXCEEDED */
export function assertOthersMaySchedule(
  task: Pick<Submission, "files" | "sealedEnvironment" | "secrets">,
  owner: string,
): void {
  if ((task.sealedEnvironment ?? task.secrets) === undefined && !hasSealedVariables(task)) return;
  const message = `only ${owner} can set the task of this schedule with a sealed environment or secrets; add a schedule of your own.`;
  throw new BlanketError("SCOPE_EXCEEDED", message, { field: "task", owner });
}
