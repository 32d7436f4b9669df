import type { Person } from "../../core/access/owner.ts";
import { canonicalText } from "../../core/canonical.ts";
import { driverFor, featuresOfContainer, rootRefusal } from "../../core/driver/accounts.ts";
import { jobSystemOf } from "../../core/driver/batch.ts";
import { chooseDriver } from "../../core/driver/choice.ts";
import { BlanketError } from "../../core/errors.ts";
import {
  jobScriptsFeature,
  pipelinesFeature,
  submittedFilesFeature,
  taskSecretsFeature,
} from "../../core/features.ts";
import { limits } from "../../core/limits.ts";
import { describeMissingSecrets } from "../../core/named/secret.ts";
import { ruleOf, withPool } from "../../core/pool/membership.ts";
import { pickGpuOptions, withImpliedGpu } from "../../core/resources/gpu-options.ts";
import { mergeResources } from "../../core/resources/resources.ts";
import { pluginRefusal, asCallersChoice } from "../../core/rights/file-rights.ts";
import { assertMayShare } from "../../core/rights/shared-ports.ts";
import { assertDriverFits } from "../../core/spec/check-driver.ts";
import { mergeData } from "../../core/spec/data-use.ts";
import { undated, secretNamesOf } from "../../core/spec/file-reference.ts";
import { featuresOfRetention, type RetentionRule } from "../../core/spec/retention.ts";
import {
  featuresOfFiles,
  withRequirements,
  specSizeBytes,
  type TaskSpec,
  withOptionsApplied,
} from "../../core/spec/spec.ts";
import { withSealedDriver } from "../../core/spec/stream-options.ts";
import type { CheckContext, Submission } from "../../core/spec/submission.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import { noSuchType } from "../../core/spec/type-name.ts";
import {
  mergeLabels,
  pickUserFields,
  type UserFields,
  withoutTimes,
  featuresOfFields,
} from "../../core/spec/user-fields.ts";
import {
  checkSubmission,
  environmentError,
  checkPassedSecrets,
} from "../../core/task-type/environment.ts";
import { placedProblem, type TaskType } from "../../core/task-type/task-type.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import { fromTypeField } from "../../core/task/from-type.ts";
import { tooStrictToSeal } from "../../core/task/sealed-environment.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";

interface SubmissionSpecDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
}

/**
 * Builds a submission's spec and validates it against the current local version of its task type.
 * @throws TYPE_UNKNOWN, TYPE_INVALID, VARIABLE_MISSING, ENVIRONMENT_INVALID, SPEC_TOO_LARGE
 */
export function specOf(
  { ports, options }: SubmissionSpecDeps,
  submission: Submission,
  submittedBy: string,
  context: CheckContext = {},
): TaskSpec {
  const type = checkedType(ports, submission, context);
  const retention = retentionOf(options.retention, type.retention);
  const person = context.runsAs === undefined ? {} : { account: context.runsAs };
  const plain = withDriverOf(person, specFrom(ports, submission, type, submittedBy));
  const applied = withOptionsApplied({
    ...(context.isSealed ? readyToSeal(type, plain) : plain),
    ...retention,
    ...(!type.steps && !isSubmittedType(submission.type) && fromTypeField(type, submission.cwd)),
  });
  const personal = { ...applied, ...person };
  if (type.steps === undefined) assertDriverAllowed(options, type, personal);
  assertMayShare(type, options.strictEnvironment, applied.ports);
  if (applied.preemptible) assertMayStartAgain(type);
  const features = [
    ...requiredBy(submission),
    ...(context.secrets ? [taskSecretsFeature] : []),
    ...featuresOfFields(applied),
    ...featuresOfContainer(personal),
    ...featuresOfRetention(applied.retention),
    ...(applied.cleanup ? ["cleanup"] : []),
    ...(applied.optionalOutputs || applied.retry.memoryPercent ? [pipelinesFeature] : []),
  ];
  const spec = withPool(withRequirements(applied, features), ruleOf(type), ports.types.all);
  assertSpecSize(spec);
  return spec;
}

/** What a task without options copies from its type. Nothing is checked. */
export function defaultSpec(
  { ports, options }: SubmissionSpecDeps,
  type: TaskType,
  person: Person,
): TaskSpec {
  const spec = specFrom(ports, { type: type.name, environment: {}, tags: [], files: [] }, type, "");
  return {
    ...withImpliedGpu(withDriverOf(person, spec)),
    ...retentionOf(options.retention, type.retention),
  };
}

function withDriverOf(person: Person, spec: TaskSpec): TaskSpec {
  const driver = driverFor(person, spec.driver);
  return driver === undefined ? spec : { ...spec, driver };
}

function assertDriverAllowed({ hasAccounts }: EngineOptions, type: TaskType, spec: TaskSpec): void {
  assertDriverFits(type, spec);
  const refusal =
    pluginRefusal(type, spec) ?? (hasAccounts && rootRefusal(...asCallersChoice(type, spec)));
  if (refusal) throw refusal;
}

function readyToSeal(type: TaskType, spec: TaskSpec): TaskSpec {
  if (type.isStrict) throw tooStrictToSeal(type.name);
  return type.steps ? spec : withSealedDriver(spec);
}

function assertMayStartAgain({ name, steps, forbidsRetries, preemptible }: TaskType): void {
  if (steps !== undefined || !forbidsRetries || preemptible) return;
  const message = `${name} has retry.attempts = 1, so its tasks cannot be preemptible; if they are safe to start again, set preemptible = true in its file.`;
  throw new BlanketError("FIELD_INVALID", message, { field: "preemptible" });
}

export function requiredBy(submission: Submission): readonly string[] {
  return [
    ...(submission.requires ?? []),
    ...(isSubmittedType(submission.type) ? [submittedFilesFeature] : []),
    ...featuresOfFields(submission),
    ...featuresOfFiles(submission.files),
    ...(submission.gang === undefined ? [] : ["gangs"]),
    ...(jobSystemOf(submission.environment) ? [jobScriptsFeature] : []),
  ];
}

/** @throws SPEC_TOO_LARGE */
export function assertSpecSize(spec: TaskSpec): void {
  const bytes = specSizeBytes(spec);
  if (bytes > limits.specBytesMax) throw tooLarge(bytes);
}

/** The type's retention settings override the node's. The field is omitted if both are empty. */
export function retentionOf(node: RetentionRule, type: RetentionRule): Pick<TaskSpec, "retention"> {
  const { bytesMax: _bytesMax, ...retention } = { ...node, ...type };
  return Object.keys(retention).length === 0 ? {} : { retention };
}

function checkedType(
  { types }: EnginePorts,
  submission: Submission,
  { deferred = [], step, within, secrets = secretNamesOf(submission) }: CheckContext,
): TaskType {
  const entry = types.lookup(submission.type);
  if (entry === undefined) {
    const { directories } = types;
    const sentence = noSuchType(submission.type, types.names(), directories);
    throw new BlanketError("TYPE_UNKNOWN", sentence, { type: submission.type, directories });
  }
  if (entry.type === undefined) {
    throw typeInvalid(entry);
  }
  if (entry.missingSecrets !== undefined) {
    const { name: type, missingSecrets } = entry;
    const message = `${describeMissingSecrets(type, missingSecrets)}.`;
    throw new BlanketError("SECRET_MISSING", message, { type, secrets: missingSecrets });
  }
  const work =
    step === undefined ? undefined : entry.type.steps?.find(({ name }) => name === step)?.work;
  const type = work?.kind === "inline" ? work.type : entry.type;
  const { environment } = submission;
  const ofSecrets =
    (step ?? within) === undefined ? checkPassedSecrets(type, environment, secrets) : [];
  const problems = [...checkSubmission(type, environment, secrets), ...ofSecrets].filter(
    ({ code, name }) =>
      code !== "VARIABLE_MISSING" || !deferred.some((prefix) => name.startsWith(prefix)),
  );
  if (problems.length > 0) throw environmentError(problems);
  return type;
}

export function typeInvalid({ name, configFile, problems }: TypeEntry): BlanketError {
  const [first] = problems;
  const location = first === undefined ? `${configFile}.` : placedProblem(configFile, first);
  const all = problems.length > 1 ? ` \`blanket validate ${name}\` lists all problems.` : "";
  return new BlanketError(
    "TYPE_INVALID",
    `the task type ${name} is invalid; fix ${location}${all}`,
    { type: name, problems },
  );
}

function specFrom(
  { hash }: EnginePorts,
  submission: Submission,
  type: TaskType,
  submittedBy: string,
): TaskSpec {
  const { key, files } = submission;
  // Each step of a workflow has its own driver.
  const driver = type.steps === undefined ? chooseDriver(type, submission) : undefined;
  const given = submission.key === undefined ? undefined : givenHash(hash, submission);
  return {
    type: submission.type,
    environment: submission.environment,
    tags: [...new Set([...type.tags, ...submission.tags])].toSorted(),
    ...(key === undefined ? {} : { key }),
    ...(given === undefined ? {} : { givenHash: given }),
    priority: type.priority,
    onLost: type.onLost,
    ...(type.preemptible && { preemptible: true }),
    ...(type.notify && { notify: type.notify }),
    ...(type.outputs && { outputs: type.outputs }),
    ...commandOptionsOf(type),
    ...(type.optionalOutputs && { optionalOutputs: type.optionalOutputs }),
    ...pickUserFields(submission),
    ...mergeLabels(type.labels, submission.labels),
    ...mergeResources(type.resources, submission.resources),
    ...mergeData(type.steps ? undefined : type.data, submission.data),
    ...(driver !== undefined && { driver }),
    retry: type.retry,
    ...(type.cleanup && { cleanup: { fromCheckpoint: type.cleanup.fromCheckpoint } }),
    files: files.map(({ path, sha256, sizeBytes, unpack, executable, ...file }) => ({
      path,
      sha256,
      sizeBytes,
      ...(unpack && { unpack }),
      ...(executable && { executable }),
      ...(file.private && { private: true }),
      ...(file.modifiedAt !== undefined && { modifiedAt: file.modifiedAt }),
      ...(file.git && { git: file.git }),
      ...(file.isTimes && { isTimes: true }),
      ...(file.secret !== undefined && { isEnvironment: true, secret: file.secret }),
    })),
    submittedBy,
  };
}

/** Those of a workflow are defaults for its steps. */
function commandOptionsOf(type: TaskType): Partial<UserFields> {
  const { steps, cwd, tty, ports, oomPolicy, checkpointPaths } = type;
  if (steps !== undefined) return {};
  return {
    ...(cwd !== undefined && { cwd }),
    ...(tty && { tty }),
    ...(ports && { ports }),
    ...(oomPolicy && { oomPolicy }),
    ...(checkpointPaths && { checkpointPaths }),
    ...pickGpuOptions(type),
  };
}

/**
 * Whether a submission matches the one that created a key's task. The order of the files is
 * ignored, because multipart fields may arrive in any order.
 */
export function isSameSubmission(
  hash: EnginePorts["hash"],
  submission: Submission,
  spec: TaskSpec,
): boolean {
  const paths = spec.files.map(({ path }) => path);
  const inTaskOrder = submission.files.toSorted(
    (a, b) => paths.indexOf(a.path) - paths.indexOf(b.path),
  );
  // Try the submitted order too, because an edit may have changed the task's files since.
  return [submission.files, inTaskOrder].some(
    (inOrder) => givenHash(hash, { ...submission, files: inOrder }) === spec.givenHash,
  );
}

/**
 * Hashes the fields that the user supplied, except times. The hash is stored, so every release must
 * compute the same one. Stored hashes have the files in the submitted order, and no executable bit.
 * A secret counts by its name alone.
 */
export function givenHash(hash: EnginePorts["hash"], submission: Submission): string {
  const { files, inherits: _inherits, ...chosen } = withoutTimes(submission);
  const parts = undated(files).map(({ path, sha256, unpack, secret }) => [
    path,
    secret ?? sha256,
    ...(unpack ? [true] : []),
  ]);
  return hash(canonicalText({ ...chosen, tags: chosen.tags.toSorted(), files: parts }));
}

function tooLarge(bytes: number): BlanketError {
  const kib = Math.ceil(bytes / 1_024);
  return new BlanketError(
    "SPEC_TOO_LARGE",
    `the task is ${kib} KiB, but the limit is 48 KiB; upload large content as a file (-f FILE, or -F name=@file with curl).`,
    { bytes, bytesMax: limits.specBytesMax },
  );
}
