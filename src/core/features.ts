// The feature gate (docs/protocol.md#features). A node keeps the fields that its release does not
// know, but would run the task without them. So a spec lists the features that it requires, and
// nodes announce the features that they support.
//
// The constants below are the baseline's names that specs contain. They are part of the stored
// form: each node computes the first records of members and cleanups, and all must agree.

/** Tasks, schedules and access tokens that belong to a Unix account. */
export const accountsFeature = "accounts";

/** The event `output`, and `after_failures`. */
export const alertsFeature = "alerts";

/** Schedules with the expression `@always`, and their runs. */
export const alwaysFeature = "always";

/** A task requires it from its first checkpoint with files. */
export const checkpointFilesFeature = "checkpoint-files";

/** The option `checkpointPaths`, and the key `checkpoint_paths`. */
export const checkpointPathsFeature = "checkpoint-paths";

/** Tasks with the option `data`. It is also the kind of a data set's named record. */
export const dataFeature = "data-set";

/** A node tells the default channels about the disks of other nodes. No spec requires it. */
export const diskAlertsFeature = "disk-alerts";

/** Uploads with their modification times. */
export const fileTimesFeature = "file-times";

/** The period `"forever"` in `[retention]`. */
export const foreverFeature = "forever";

/** The options `gpuMemory` and `gpuModel`. */
export const gpuCardsFeature = "gpu-cards";

/** A fraction in `gpus`. */
export const gpuSharesFeature = "gpu-shares";

/** Arrays whose members each get several items, and the key `batch` of a step. */
export const itemBatchesFeature = "item-batches";

/** A data set's files as items, and retries that compare new items with the old by content. */
export const itemContentsFeature = "item-contents";

/** Tasks that get the variables of a batch system, because they run a job script. */
export const jobScriptsFeature = "job-scripts";

/** A node understands `around` and `span` in a search of its log. No spec requires it. */
export const logPlacesFeature = "log-places";

/** A node answers a list of reads in one stream. No spec requires it. */
export const manyReadsFeature = "many-reads";

/** The option `killGraceMs`, and the key `kill_grace` of `[[schedule]]`. */
export const killGraceFeature = "kill-grace";

/** The option `oomPolicy`, and the key `oom_policy` of a type. */
export const oomPolicyFeature = "oom-policy";

/** Arrays whose members each run several items, and the key `pack` of a step. */
export const packsFeature = "packs";

/** A person's container, which Apptainer runs as that person. */
export const personImagesFeature = "person-images";

/**
 * Workflow runs with one version of their files, and the keys of type files that came with them.
 */
export const pipelinesFeature = "pipelines";

/** The step keys `uses` and `if = "no_failure"`, and retries that move or name single members. */
export const preciseRetriesFeature = "precise-retries";

/** The option and the key `preemptible`. */
export const preemptibleFeature = "preemptible";

/** An upload that is `private` to its owner. */
export const privateFilesFeature = "private-files";

/** A node can restore a tarball that only names its unchanged uploads. */
export const namedInputsFeature = "named-inputs";

/** Tasks that keep the limits of their token, and pass them to their members and cleanups. */
export const rightsFeature = "rights";

/** A node takes no task of `--here` in another copy of its directory, whatever its options. */
export const sameDirectoryFeature = "same-directory";

/** The sealed environment of `run --here --detach`. */
export const sealedFeature = "sealed-environment";

/** Workflows and schedules with a sealed environment. */
export const sealedRunsFeature = "sealed-runs";

/** A port with `:shared`, and the stream verb `forward-shared`. */
export const sharedPortsFeature = "shared-ports";

/** The request for the disk space of tasks. */
export const sizesFeature = "sizes";

/** The options `tty`, `interactive`, `here` and `ports`. */
export const streamsFeature = "streams";

/** Tasks and schedules whose type is a submitted file. */
export const submittedFilesFeature = "submitted-files";

/** Tasks and schedules with secrets of their submitter. */
export const taskSecretsFeature = "task-secrets";

/** Tasks that keep the limit of `timeout_max`, and pass it to their members and cleanups. */
export const timeoutMaxFeature = "timeout-max";

/** A node gives a task no timeout by default, and its allocations serve such tasks. */
export const untimedFeature = "untimed";

/** A node stops a preemptible attempt that has outlived `timeout_max` for any other owner. */
export const overdueFeature = "overdue";

/** A node ignores the field `git` of uploads when it compares them, and accepts it in an edit. */
export const commitsFeature = "commits";

/** The oldest release whose nodes may run beside this one. */
export const baselineRelease = { version: "0.5.0", commit: "703436e2" } as const;

/**
 * The features of that release. Every live node has them, so no code asks for one of them. Never
 * change this list: a node of that release refuses work beside a node that omits a name.
 */
export const baselineFeatures: readonly string[] = [
  "cwd",
  "stdin",
  "trees",
  "executable",
  "copies",
  "rotation",
  "secret",
  "schedule",
  "notify",
  "evacuate",
  "restricted-tokens",
  "type",
  "outputs",
  "after",
  "groups",
  "cleanup",
  "checkpoint-files",
  "gangs",
  "resources",
  "pool",
  "pause",
  "usage",
  "drivers",
  "temporary",
  "compact-probes",
  "pipelines",
  "repeated-hold",
  "takeover",
  "restore",
  "alerts",
  "shm-size",
  "always",
  "private-files",
  "transfers",
  "streams",
  "owners",
  "amend",
  "gpu-shares",
  "hooks",
  "log-search",
  "archive-filter",
  "packs",
  "batches",
  "sealed-environment",
  "sealed-runs",
  "rights",
  "oom-policy",
  "commands",
  "file-times",
  "precise-retries",
  "items",
  "gpu-cards",
  "preemptible",
  "accounts",
  "option-keys",
  "sleeps",
  "short-chains",
  "local-directories",
  "kill-grace",
  "checkpoint-paths",
  "drain-preempts",
  "gang-variables",
  "adopt",
  "type-sources",
  "schedule-titles",
  "shebang",
  "submitted-files",
  "person-images",
  "timeout-max",
  "hours",
  "wake-on-lan",
];

/** Append new features here. A name that was released must keep its meaning. */
export const supportedFeatures: readonly string[] = [
  ...baselineFeatures,
  taskSecretsFeature,
  sameDirectoryFeature,
  namedInputsFeature,
  untimedFeature,
  "unfinished-paths",
  sizesFeature,
  foreverFeature,
  diskAlertsFeature,
  overdueFeature,
  dataFeature,
  "data-version",
  jobScriptsFeature,
  logPlacesFeature,
  commitsFeature,
  sharedPortsFeature,
  manyReadsFeature,
  itemBatchesFeature,
  itemContentsFeature,
];

/** Whether a node that announces these features is older than the baseline release. */
export function isTooOld(announced: readonly string[] | undefined): boolean {
  return !supports({ requires: baselineFeatures }, announced);
}

/** A spec, or anything else that may require features. */
export interface Requirements {
  /** Sorted, and absent if empty. */
  readonly requires?: readonly string[];
}

export function missingFeatures(
  { requires = [] }: Requirements,
  supported: readonly string[] = [],
): readonly string[] {
  return requires.filter((feature) => !supported.includes(feature));
}

export function supports(
  required: Requirements,
  supported: readonly string[] | undefined,
): boolean {
  return missingFeatures(required, supported).length === 0;
}

/** "the feature a" or "the features a, b". */
export function describeFeatures(features: readonly string[]): string {
  return `the ${features.length === 1 ? "feature" : "features"} ${features.join(", ")}`;
}

/**
 * A spec also stores each required feature as a tag, which is part of the record that all nodes
 * must compute alike. The tag contains a space, which users' tags cannot.
 */
const tagPrefix = "feature ";

export function featureTag(feature: string): string {
  return tagPrefix + feature;
}

/** The tags that users set, see and match workers by. */
export function userTags(tags: readonly string[]): readonly string[] {
  return tags.some(isFeatureTag) ? tags.filter((tag) => !isFeatureTag(tag)) : tags;
}

function isFeatureTag(tag: string): boolean {
  return tag.startsWith(tagPrefix);
}
