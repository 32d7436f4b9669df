import type { Rights, Person } from "../access/owner.ts";
import { type Canonical, canonicalBytes, canonicalText } from "../canonical.ts";
import { BlanketError } from "../errors.ts";
import {
  type Requirements,
  userTags,
  featureTag,
  fileTimesFeature,
  pipelinesFeature,
  privateFilesFeature,
  sealedFeature,
  taskSecretsFeature,
} from "../features.ts";
import type { Hash, TaskId } from "../ids.ts";
import { limits } from "../limits.ts";
import { withImpliedGpu } from "../resources/gpu-options.ts";
import type { ArraySpec } from "./array.ts";
import { assertCheckpointFits } from "./checkpoint-option.ts";
import type { CleanupRule, CleanupOf } from "./cleanup-rule.ts";
import { assertDataFits } from "./data-option.ts";
import { namesData } from "./data-use.ts";
import type { Dependency } from "./dependency.ts";
import { type FileReference, hasTimes, undated, type LocalDirectory } from "./file-reference.ts";
import type { GitState } from "./git-state.ts";
import type { Needs } from "./needs.ts";
import type { PoolRule } from "./pool-rule.ts";
import type { Membership, Progress, WorkflowSpec } from "./progress.ts";
import type { Retention } from "./retention.ts";
import { withStreamOptions } from "./stream-options.ts";
import { changeUserFields, switchedOff, type UserFields } from "./user-fields.ts";

/** Controls automatic retries. Copied from the task type at submission. */
export type RetryPolicy = {
  /** Total number of attempts, at least 1; 1 means no retry. */
  readonly attempts: number;
  readonly backoff: "constant" | "linear" | "exponential";
  /** Delay before the second attempt, in milliseconds. */
  readonly delayMs: number;
  /** Upper bound on the delay, in milliseconds. */
  readonly delayMsMax: number;
  /** Random variation of the delay, from 0 to 100 percent. */
  readonly jitterPercent: number;
  /** Exit codes that trigger a retry. If absent, any failure except a cancellation does. */
  readonly onExit?: readonly number[];
  /** For a sensor: the task times out instead of retrying once it is this old, in milliseconds. */
  readonly withinMs?: number;
  /** The memory limit after an attempt that ran out of memory, in percent of the one before. */
  readonly memoryPercent?: number;
};

/**
 * A sensor repeats its command until it succeeds, and keeps only the files of its last try. One
 * without a timeout is known by its number of attempts, which no other policy may have.
 */
export function isSensor({ withinMs, attempts }: RetryPolicy): boolean {
  return withinMs !== undefined || attempts > limits.attemptsMax;
}

/** The default for a type without a retry policy. */
export const noRetry: RetryPolicy = {
  attempts: 1,
  backoff: "exponential",
  delayMs: 1_000,
  delayMsMax: 300_000,
  jitterPercent: 10,
};

/** The features that a node needs to place these uploads. */
export function featuresOfFiles(files: readonly FileReference[]): readonly string[] {
  return [
    ...(files.some(({ unpack }) => unpack) ? ["trees"] : []),
    ...(files.some(({ executable }) => executable) ? ["executable"] : []),
    ...(files.some((file) => file.private) ? [privateFilesFeature] : []),
    ...(hasTimes(files) ? [fileTimesFeature] : []),
    ...(files.some(({ slice }) => slice) ? [pipelinesFeature] : []),
    ...(files.some(({ isEnvironment }) => isEnvironment) ? [sealedFeature] : []),
    ...(files.some(({ secret }) => secret !== undefined) ? [taskSecretsFeature] : []),
  ];
}

/** The part of `path` below `directory`, or undefined if it is not inside. */
export function pathBelow(directory: string, path: string): string | undefined {
  if (directory === ".") return path === "." ? undefined : path;
  return path.startsWith(`${directory}/`) ? path.slice(directory.length + 1) : undefined;
}

/** The keys of a type that decide where its command runs, and what is kept of its work. */
export type FromType = {
  readonly cwd?: string;
  readonly driver?: string;
  readonly tags?: readonly string[];
  readonly outputs?: readonly string[];
};

/** The definition of a task. Set at submission, and editable only before the task is claimed. */
export interface TaskSpec extends UserFields, Requirements, Person {
  readonly type: string;
  /** The task's own variables. The type's defaults are merged in at execution. */
  readonly environment: Readonly<Record<string, string>>;
  /** Tags that a worker must have: those of the task and its type, sorted and deduplicated. */
  readonly tags: readonly string[];
  /** Idempotency key. If set, the task's id is derived from it. */
  readonly key?: string;
  /**
   * For keyed tasks, a hash of the user's input, excluding times and the submitter. Two submissions
   * with the same key are duplicates if their hashes match (docs/protocol.md).
   */
  readonly givenHash?: string;
  /** Identifies which of several submissions with the same key created the task. */
  readonly nonce?: string;
  readonly retry: RetryPolicy;
  /** The table of its type, or of the pool that the option `pool` names. */
  readonly concurrency?: PoolRule;
  readonly files: readonly FileReference[];
  /** Copied at submission, so that all nodes apply the same retention. */
  readonly retention?: Retention;
  /** The name of the submitter's access token, or `local`. */
  readonly submittedBy: string;
  /**
   * Defaults to `submittedBy`. Members and cleanups belong to the owner of their group or task.
   * They do not store that, because nodes of every version must compute the same first record.
   */
  readonly owner?: string;
  /** The task that says it submitted this one. Like `owner`, members do not store it. */
  readonly submittedFrom?: TaskId;
  /** That task is `isUnattended`, so this one expires too. */
  readonly isFromRun?: true;
  /** With `here`: the caller's directory, which no other copy may replace. */
  readonly directory?: LocalDirectory;
  /** With `--here`: the state of the caller's directory at submission. */
  readonly cwdGit?: GitState & { readonly path: string };
  /** Set if a caller with limits, types or `timeout_max` has submitted or changed the task. */
  readonly rights?: Rights;
  /** The `timeout_max` that applied at submission, or an admin's extension of it. */
  readonly timeoutMsMax?: number;
  /** The names of the access tokens that have edited the task, or retried it under its own id. */
  readonly changedBy?: readonly string[];
  /** The other owners who have edited or retried it, or a task of which it is a copy. */
  readonly editors?: readonly string[];
  /** Set in a schedule's run: the schedule, and the time of the tick in Unix milliseconds. */
  readonly schedule?: { readonly name: string; readonly at: number };
  /** A user started this run of a schedule, outside its ticks. */
  readonly isManualRun?: true;
  /** For a run: identifies the schedule's task that it was made from. A retry keeps it. */
  readonly templateHash?: string;
  /** A schedule's run expires at this time if it has never started. */
  readonly startBy?: number;
  /** An anacron job starts only in these hours of the day. `to` is exclusive. */
  readonly hours?: { readonly from: number; readonly to: number; readonly timezone: string };
  /** The task starts only after these have ended. */
  readonly after?: readonly Dependency[];
  /** Variables from the results of dependencies. The task's own variables take precedence. */
  readonly inherited?: Readonly<Record<string, string>>;
  /**
   * Set by a restricted token: the only variables that dependencies and uploaded tables may set.
   */
  readonly inherits?: readonly string[];
  /** The channel of the queue plug-in that gets the outcome. It counts only together with `key`. */
  readonly publishTo?: string;
  /** The task runs this step of its type, which is a workflow. */
  readonly step?: string;
  /** The task succeeds without running if this path exists. `{{.NAME}}` stands for a variable. */
  readonly creates?: string;
  /** Set in a step: the version of its type from which the run was planned. */
  readonly typeVersion?: string;
  /** As its stored type had them at submission. The members of an array use their group's. */
  readonly fromType?: FromType;
  /** Set in a step with `uses`: its type adds no included files to `files`. */
  readonly usesOnly?: true;
  /** Those of `outputs` that need not match a file. */
  readonly optionalOutputs?: readonly string[];
  /** Set in a sensor: what the work needs that will follow it on the same node. */
  readonly checksFor?: Omit<Needs, keyof Person | "fileVersion">;
  /** The last attempt after which the memory limit was raised. */
  readonly grownAfter?: number;
  /** Set if the type has `[cleanup]`. */
  readonly cleanup?: CleanupRule;
  /** The task runs the cleanup command of its type, for an attempt of another task. */
  readonly cleanupOf?: CleanupOf;
  readonly member?: Membership;
  /** Makes the task a group. With `workflow` as well, each member is a run of the workflow. */
  readonly array?: ArraySpec;
  /** Makes the task a group. */
  readonly workflow?: WorkflowSpec;
  /** Set in a nested run that keeps the successful steps of the run that it replaces. */
  readonly resumes?: true;
  /** With `resumes`: the paths of `retry --from` that it repeats although they succeeded. */
  readonly repeats?: readonly string[];
  /** Set once a group has started. */
  readonly progress?: Progress;
  /** The last round that a retry began without the checkpoints of earlier members. */
  readonly freshIn?: number;
  /** The round in which a user cancelled the group. */
  readonly cancelledIn?: number;
  /** Set only in a named record, which is not a task. */
  readonly named?: NamedHeader;
}

/** Identifies a named record. `core/named/` reads the value that is stored beside these fields. */
export type NamedHeader = {
  /** May come from a later version. */
  readonly kind: string;
  readonly name: string;
};

/**
 * Checks the options against the rest of the spec, applies `retries` to its retry policy, and
 * drops the options that only switch off those of the type, such as an empty `outputs`.
 * @throws FIELD_INVALID
 */
export function withOptionsApplied(asked: TaskSpec): TaskSpec {
  const given = asked.data ? { ...asked, data: asked.data.filter(namesData) } : asked;
  const spec = changeUserFields(withStreamOptions(withImpliedGpu(given)), {
    ...switchedOff(given),
    ...(given.notify?.to.length === 0 && { notify: null }),
    ...(given.outputs?.length === 0 && { outputs: null }),
  });
  assertCheckpointFits(spec);
  assertDataFits(spec);
  const { retries, retry, stdin, files, labels = {} } = spec;
  if (
    stdin !== undefined &&
    !undated(files).some(({ path, unpack }) => path === stdin && !unpack)
  ) {
    const message = `stdin is ${JSON.stringify(stdin)}, but the task has no uploaded file with that path; upload the file or leave stdin unset.`;
    throw new BlanketError("FIELD_INVALID", message, { field: "stdin" });
  }
  if (Object.keys(labels).length > limits.labelsMax) {
    const message = `a task can have at most ${limits.labelsMax} labels; remove some.`;
    throw new BlanketError("FIELD_INVALID", message, { field: "labels" });
  }
  if (Object.keys(spec.resources ?? {}).length > limits.resourcesMax) {
    const message = `a task can need at most ${limits.resourcesMax} resources; remove some.`;
    throw new BlanketError("FIELD_INVALID", message, { field: "resources" });
  }
  return retries === undefined ? spec : { ...spec, retry: { ...retry, attempts: retries + 1 } };
}

/** Returns `spec` with exactly these requirements, and with their tags. */
export function withRequirements(spec: TaskSpec, features: readonly string[]): TaskSpec {
  const requires = [...new Set(features)].toSorted();
  const tags = [...userTags(spec.tags), ...requires.map(featureTag)].toSorted();
  const { requires: _before, ...rest } = spec;
  return { ...rest, tags, ...(requires.length === 0 ? {} : { requires }) };
}

/** Returns `spec` with these requirements in addition to its own. */
export function requiring(spec: TaskSpec, ...features: readonly string[]): TaskSpec {
  return withRequirements(spec, [...(spec.requires ?? []), ...features]);
}

/** SHA-256 of the whole spec in hexadecimal. Register values refer to a spec by this hash. */
export function specHash(hash: Hash, spec: TaskSpec): string {
  return hash(canonicalText(specParts(spec)));
}

/** Size of the canonical encoding, which `limits.specBytesMax` bounds. */
export function specSizeBytes(spec: TaskSpec): number {
  return canonicalBytes(specParts(spec)).length;
}

function specParts({ retention, ...spec }: TaskSpec): Canonical {
  return { ...spec, ...(retention === undefined ? {} : { retention: { ...retention } }) };
}
