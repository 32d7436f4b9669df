import { canonicalBytes } from "../../core/canonical.ts";
import { didYouMean } from "../../core/did-you-mean.ts";
import { BlanketError } from "../../core/errors.ts";
import { hexOf } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { checkSubmission, environmentError } from "../../core/task-type/environment.ts";
import { placedProblem, type TaskType } from "../../core/task-type/task-type.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import type { RetentionRule } from "../../core/task/retention.ts";
import { withRequirements, specSizeBytes, type TaskSpec } from "../../core/task/spec.ts";
import type { Submission } from "../../core/task/submission.ts";
import { pickUserFields, withoutTimes, featuresOfFields } from "../../core/task/user-fields.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";

interface SubmissionSpecDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
}

/**
 * The spec of a submission, held against its type as it stands now.
 * @throws TYPE_UNKNOWN, TYPE_INVALID, VARIABLE_MISSING, ENVIRONMENT_INVALID, SPEC_TOO_LARGE
 */
export function specOf(
  { ports, options }: SubmissionSpecDeps,
  submission: Submission,
  submittedBy: string,
): TaskSpec {
  const type = checkedType(ports, submission);
  const retention = retentionOf(options.retention, type.retention);
  const spec = withRequirements(
    { ...specFrom(ports, submission, type, submittedBy), ...retention },
    requiredBy(submission),
  );
  refuseTooLarge(spec);
  return spec;
}

export function requiredBy(submission: Submission): readonly string[] {
  return [...(submission.requires ?? []), ...featuresOfFields(submission)];
}

/** @throws SPEC_TOO_LARGE */
export function refuseTooLarge(spec: TaskSpec): void {
  const bytes = specSizeBytes(spec);
  if (bytes > limits.specBytesMax) throw tooLarge(bytes);
}

/** What the type says over what the node does; nothing where neither does. */
function retentionOf(node: RetentionRule, type: RetentionRule): Pick<TaskSpec, "retention"> {
  const { bytesMax: _bytesMax, ...retention } = { ...node, ...type };
  return Object.keys(retention).length === 0 ? {} : { retention };
}

function checkedType({ types }: EnginePorts, submission: Submission): TaskType {
  const entry = types.lookup(submission.type);
  if (entry === undefined) {
    const close = didYouMean(submission.type, types.names());
    const advice = close === undefined ? "" : `; did you mean ${close}?`;
    throw new BlanketError(
      "TYPE_UNKNOWN",
      `there is no task type ${submission.type}${advice === "" ? "." : advice} \`blanket ls types\` shows all.`,
      { type: submission.type },
    );
  }
  if (entry.type === undefined) {
    throw typeInvalid(entry);
  }
  const problems = checkSubmission(entry.type, submission.environment);
  if (problems.length > 0) throw environmentError(problems);
  return entry.type;
}

function typeInvalid({ name, configFile, problems }: TypeEntry): BlanketError {
  const [first] = problems;
  const where = first === undefined ? `${configFile}.` : placedProblem(configFile, first);
  const all = problems.length > 1 ? ` \`blanket validate ${name}\` shows all.` : "";
  return new BlanketError(
    "TYPE_INVALID",
    `the task type ${name} does not load; mend ${where}${all}`,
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
  const given = submission.key === undefined ? undefined : givenHash(hash, submission);
  return {
    type: submission.type,
    environment: submission.environment,
    tags: [...new Set([...type.tags, ...submission.tags])].toSorted(),
    ...(key === undefined ? {} : { key }),
    ...(given === undefined ? {} : { givenHash: given }),
    priority: type.priority,
    onLost: type.onLost,
    ...pickUserFields(submission),
    retry: type.retry,
    files: files.map(({ path, sha256, sizeBytes }) => ({ path, sha256, sizeBytes })),
    submittedBy,
  };
}

/**
 * Whether a submission is the one that a key's task was made of (PROTOCOL 8). The parts of a form
 * may come in any order.
 */
export function asksForSame(
  hash: EnginePorts["hash"],
  submission: Submission,
  { files, givenHash: made }: TaskSpec,
): boolean {
  const paths = files.map(({ path }) => path);
  const asMade = submission.files.toSorted(
    (one, other) => paths.indexOf(one.path) - paths.indexOf(other.path),
  );
  // An edit may have changed the files of the task since.
  return [submission.files, asMade].some(
    (inOrder) => givenHash(hash, { ...submission, files: inOrder }) === made,
  );
}

/**
 * What the user chose, without times. Nodes of all versions must come to the same, and older ones
 * take files in the order in which they are given.
 */
function givenHash(hash: EnginePorts["hash"], submission: Submission): string {
  const { files, ...chosen } = withoutTimes(submission);
  const parts = files.map(({ path, sha256 }) => [path, sha256]);
  return hexOf(hash(canonicalBytes({ ...chosen, tags: chosen.tags.toSorted(), files: parts })));
}

function tooLarge(bytes: number): BlanketError {
  const kib = Math.ceil(bytes / 1_024);
  return new BlanketError(
    "SPEC_TOO_LARGE",
    `the task is ${kib} KiB, and a task may have 48; upload large content as a file (-F name=@file).`,
    { bytes, bytesMax: limits.specBytesMax },
  );
}
