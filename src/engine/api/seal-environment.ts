import type { Person } from "../../core/access/owner.ts";
import { sameData } from "../../core/compare.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { taskSecretsFeature } from "../../core/features.ts";
import { hexOf } from "../../core/ids.ts";
import { namedId, valueIn } from "../../core/named/named.ts";
import { directoryIdVariable, directoryNeed } from "../../core/placement/local-directory.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { ScheduleSettings } from "../../core/schedule/change.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { QueuedSubmission } from "../../core/spec/submission.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import type { TaskEdit } from "../../core/task/edit.ts";
import {
  type Envelope,
  envelopeLabel,
  sealingKeyName,
  tooStrictToSeal,
} from "../../core/task/sealed-environment.ts";
import type { Secrets } from "../access/secrets.ts";
import { unseal } from "../execution/caller-environment.ts";
import { storeText } from "../files/blob-text.ts";
import type { Plans } from "../groups/plans.ts";
import { assertClusterSupports } from "../membership/feature-gate.ts";
import type { NamedRecords } from "../named/named-records.ts";
import type { Replica } from "../replica/replica.ts";
import type { LocalDirectories } from "../submission/local-directories.ts";
import { fetchInputRules, type InputRulesDeps, assertDeclared } from "./input-rules.ts";

export interface SealSecretsDeps extends InputRulesDeps {
  readonly secrets: Secrets;
  readonly namedRecords: NamedRecords;
}

export interface SealDeps extends SealSecretsDeps {
  readonly localDirectories: LocalDirectories;
  readonly plans: Plans;
}

const keyBytes = 32;

/** Replaces the variables and the directory id of a caller of `--here` with what a task stores. */
export async function sealCaller(
  deps: SealDeps,
  { sealedEnvironment: environment, cwdId, ...submission }: QueuedSubmission,
): Promise<QueuedSubmission> {
  const { type, cwd, here, person = {} } = submission;
  if (environment)
    return {
      ...submission,
      sealed: await sealEnvironment(deps, { type, cwd, person }, environment),
    };
  const directory = here && cwd ? await deps.localDirectories.bind(cwd, person, cwdId) : undefined;
  return directory ? { ...submission, directory } : submission;
}

/** Like `sealCaller` for a dry run, which stores no variables. */
export async function withCallersDirectory(
  deps: SealDeps,
  { sealedEnvironment: environment, cwdId: _id, ...submission }: QueuedSubmission,
): Promise<QueuedSubmission> {
  const { cwd, person = {} } = submission;
  if (environment === undefined || cwd === undefined) return submission;
  const directory = await deps.localDirectories.bind(cwd, person, environment[directoryIdVariable]);
  return directory ? { ...submission, directory } : submission;
}

/** @throws as `LocalDirectories.assertShared` does */
export async function assertDirectoryShared(
  deps: SealDeps,
  spec: TaskSpec,
  nodes?: number | "all",
): Promise<void> {
  if (directoryNeed(spec)?.bound === undefined) return;
  await deps.localDirectories.assertShared(spec, await workOf(deps, spec), nodes);
}

/** A task itself, or the steps of a workflow with the tags that they get from their run. */
async function workOf(deps: SealDeps, spec: TaskSpec, run = spec): Promise<readonly TaskSpec[]> {
  if (spec.workflow === undefined) return [spec];
  const { array, ...single } = spec;
  const work = array ? [spec] : [];
  for (const step of await deps.plans.of({ ...single, files: run.files })) {
    const tags = [...step.spec.tags, ...spec.tags];
    work.push(...(await workOf(deps, { ...step.spec, tags }, run)));
  }
  return work;
}

/** Replaces the caller's variables and secrets in a schedule's task with sealed uploads. */
export async function sealSchedule(
  deps: SealDeps,
  settings: ScheduleSettings,
): Promise<ScheduleSettings> {
  const { definition, person = {} } = settings;
  const withSecrets = await sealSecrets(deps, definition.task.type, definition.task);
  const { sealedEnvironment: environment, ...task } = withSecrets;
  if (environment === undefined) return { ...settings, definition: { ...definition, task } };
  const files = [...task.files, await sealEnvironment(deps, { ...task, person }, environment)];
  return { ...settings, definition: { ...definition, task: { ...task, files } } };
}

/**
 * Each sealing gives other bytes. This keeps the stored uploads of a schedule if they have the same
 * values, so that a repeated request changes nothing.
 */
export async function withStoredSeals(
  deps: SealDeps & { readonly replica: Replica },
  name: string,
  settings: ScheduleSettings,
): Promise<ScheduleSettings> {
  const record = deps.replica.live(namedId(deps.ports.hash, "schedule", name))?.working;
  const stored = valueIn(record, "schedule")?.definition.task.files;
  if (record === undefined || stored === undefined) return settings;
  const { definition } = settings;
  const files: FileReference[] = [];
  for (const file of definition.task.files) {
    const old = stored.find(({ path }) => path === file.path);
    files.push(old && (await isResealed(deps, record, old, file)) ? old : file);
  }
  return { ...settings, definition: { ...definition, task: { ...definition.task, files } } };
}

async function isResealed(
  deps: SealDeps,
  record: TaskRecord,
  old: FileReference,
  file: FileReference,
): Promise<boolean> {
  const { sha256 } = old;
  if (!file.isEnvironment || file.sha256 === sha256 || !sameData({ ...file, sha256 }, old))
    return false;
  // A new upload replaces one that cannot be opened.
  const unreadable = undefinedIf("NODE_AWAY", "FILES_GONE", "SECRET_MISSING");
  const values = await unseal(deps, record, old).catch(unreadable);
  return values !== undefined && sameData(values, await unseal(deps, record, file));
}

async function sealEnvironment(
  deps: SealDeps,
  { type, cwd = "", person }: { type: string; cwd?: string | undefined; person: Person },
  environment: Environment,
): Promise<FileReference> {
  const { options } = deps;
  // The check of the spec refuses a strict type too, but only after a key has been made.
  const isStrict = !isSubmittedType(type) && (await fetchInputRules(deps, type)).isStrict;
  if (options.strictEnvironment === true || isStrict) throw tooStrictToSeal(type);
  const directory = await deps.localDirectories.bind(cwd, person, environment[directoryIdVariable]);
  const blob = await seal(deps, environment);
  return {
    path: ".blanket/environment",
    ...blob,
    isEnvironment: true,
    ...(directory && { directory }),
  };
}

/** A dry run stores nothing. */
const unstored = { sha256: "0".repeat(64), sizeBytes: 0 };

/**
 * Replaces the plain secrets of a submission, an edit or a schedule's task with sealed uploads.
 * @throws FEATURE_UNSUPPORTED, ENVIRONMENT_INVALID
 */
export async function sealSecrets<Given extends Pick<TaskEdit, "secrets" | "files">>(
  deps: SealSecretsDeps,
  type: string,
  given: Given,
  isDryRun = false,
): Promise<Given> {
  const { secrets, ...rest } = given;
  if (secrets === undefined) return given;
  assertClusterSupports(deps, { requires: [taskSecretsFeature] });
  if (deps.options.strictEnvironment) await assertDeclared(deps, { type, environment: secrets });
  const files = [...(given.files ?? [])];
  for (const [name, value] of Object.entries(secrets).toSorted(([a], [b]) => (a < b ? -1 : 1))) {
    const blob = isDryRun ? unstored : await seal(deps, { [name]: value });
    const place = files.findIndex(({ secret }) => secret === name);
    const path = `.blanket/secrets/${name}`;
    files[place === -1 ? files.length : place] = {
      path,
      ...blob,
      isEnvironment: true,
      secret: name,
    };
  }
  return { ...rest, files } as unknown as Given;
}

/** Each call encrypts with a new nonce, so the hash says nothing about the values. */
async function seal(deps: SealSecretsDeps, environment: Environment) {
  const { ports } = deps;
  const name = sealingKeyName(ports.cipher.keyId());
  const key = deps.secrets.valueOf(name) ?? (await createKey(deps, name));
  const encrypted = ports.cipher.withKey(key).encrypt(envelopeLabel, JSON.stringify(environment));
  const envelope: Envelope = { key: name, ...encrypted };
  const { sha256, sizeBytes } = await storeText(ports, JSON.stringify(envelope));
  return { sha256, sizeBytes };
}

/** Returns the key of another node, if that one was first. */
async function createKey({ ports, namedRecords }: SealSecretsDeps, name: string): Promise<string> {
  const { cipher, random, clock } = ports;
  const value = cipher.encrypt(name, hexOf(random.bytes(keyBytes)));
  const own = { value, updatedAt: clock.now(), updatedBy: "blanket" };
  const { after } = await namedRecords.update("secret", name, (before) => before ?? own);
  const key = after && cipher.decrypt(name, after.value);
  if (key !== undefined) return key;
  const message = "the cluster's secret is being rotated; submit the task again in a moment.";
  throw new BlanketError("NODE_SYNCING", message);
}
