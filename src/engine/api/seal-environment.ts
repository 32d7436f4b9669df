import { runsAs } from "../../core/access/person.ts";
import { sameData } from "../../core/compare.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { taskSecretsFeature } from "../../core/features.ts";
import { hexOf } from "../../core/ids.ts";
import { namedId, valueIn } from "../../core/named/named.ts";
import { directoryIdVariable } from "../../core/placement/local-directory.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { ScheduleSettings } from "../../core/schedule/change.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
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
import type { AbsentDirectories } from "../execution/absent-directories.ts";
import { unseal } from "../execution/caller-environment.ts";
import { storeText } from "../files/blob-text.ts";
import { assertClusterSupports } from "../membership/feature-gate.ts";
import type { NamedRecords } from "../named/named-records.ts";
import type { Replica } from "../replica/replica.ts";
import { directoryWarnings, type SurveyDirectory } from "../submission/local-directories.ts";
import type { Accepted, Submitter } from "../submission/submit.ts";
import { fetchInputRules, type InputRulesDeps, assertDeclared } from "./input-rules.ts";

export interface SealSecretsDeps extends InputRulesDeps {
  readonly secrets: Secrets;
  readonly namedRecords: NamedRecords;
}

export interface SealDeps extends SealSecretsDeps {
  readonly absentDirectories: AbsentDirectories;
  readonly surveyDirectory: SurveyDirectory;
  readonly submitter: Submitter;
}

const keyBytes = 32;

/** Submits a task with the caller's variables. @throws TASK_UNDECIDED */
export async function submitSealed(
  deps: SealDeps,
  submission: QueuedSubmission,
  environment: Environment,
  submittedBy: string,
): Promise<Accepted> {
  const upload = await sealEnvironment(deps, submission.type, environment);
  const survey = await deps.surveyDirectory(submission, environment[directoryIdVariable]);
  const sealed = { ...upload, ...(survey.own && { directory: survey.own }) };
  // Checked first, so that this node can claim the task as it creates it.
  const account = runsAs(submission.person ?? {});
  const need = { path: submission.cwd ?? "", ...(account && { account }), bound: survey.own };
  const isAbsent = await deps.absentDirectories.check(need);
  const accepted = await deps.submitter.submit({ ...submission, sealed }, submittedBy);
  if (!accepted.created) return accepted;
  const { name } = deps.options;
  const { spec } = accepted.record.decided;
  const warnings = [...accepted.warnings, ...directoryWarnings(deps, spec, survey)];
  if (isAbsent && !survey.others.includes(name))
    warnings.push(`${name} has no directory ${spec.cwd}, so the task waits for a node that has it`);
  return { ...accepted, warnings };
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
  const upload = await sealEnvironment(deps, task.type, environment);
  const { own } = await deps.surveyDirectory({ ...task, person }, environment[directoryIdVariable]);
  const files = [...task.files, { ...upload, ...(own && { directory: own }) }];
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

/** Submits a task whose client will send its environment when it attaches. */
export async function submitHere(
  deps: SealDeps,
  submission: QueuedSubmission,
  submittedBy: string,
): Promise<Accepted> {
  const survey = await deps.surveyDirectory(submission, undefined);
  const accepted = await deps.submitter.submit(submission, submittedBy);
  const more = directoryWarnings(deps, accepted.record.decided.spec, survey);
  return { ...accepted, warnings: [...accepted.warnings, ...more] };
}

async function sealEnvironment(
  deps: SealDeps,
  type: string,
  environment: Environment,
): Promise<FileReference> {
  const { options } = deps;
  // The check of the spec refuses a strict type too, but only after a key has been made.
  const isStrict = !isSubmittedType(type) && (await fetchInputRules(deps, type)).isStrict;
  if (options.strictEnvironment === true || isStrict) throw tooStrictToSeal(type);
  return { path: ".blanket/environment", ...(await seal(deps, environment)), isEnvironment: true };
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
