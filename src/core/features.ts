// The feature gate (docs/protocol.md#features). An older node keeps fields that it does not know,
// but would run the task without them. So a spec lists the features that it requires, and nodes
// announce the features that they support.

/** Tasks, schedules and access tokens that belong to a Unix account. */
export const accountsFeature = "accounts";

/** The key `adopt` of `[[schedule]]`. */
export const adoptFeature = "adopt";

/** The register command `amend`, which edits a running task. */
export const amendFeature = "amend";

/** The event `output`, and `after_failures`. */
export const alertsFeature = "alerts";

/** Schedules with the expression `@always`, and their runs. */
export const alwaysFeature = "always";

/** The node reads early frames, and says in its vitals when a client waits on it. */
export const batchesFeature = "batches";

/** A task requires it from its first checkpoint with files. */
export const checkpointFilesFeature = "checkpoint-files";

/** The option `checkpointPaths`, and the key `checkpoint_paths`. */
export const checkpointPathsFeature = "checkpoint-paths";

/** The node lists the commands that `exec` has open in its tasks. */
export const commandsFeature = "commands";

/** The node compares member lists by digest, and reads probes in their compact form. */
export const compactProbesFeature = "compact-probes";

/** The node preempts its preemptible tasks when it is drained. */
export const drainPreemptsFeature = "drain-preempts";

/** Uploads with their modification times. The node also keeps the text of their links. */
export const fileTimesFeature = "file-times";

/** The node gives a gang's member `BLANKET_INTERFACE` and the ports of rank 0. */
export const gangVariablesFeature = "gang-variables";

/** The options `gpuMemory` and `gpuModel`, and the requests about a node's cards. */
export const gpuCardsFeature = "gpu-cards";

/** A fraction in `gpus`. */
export const gpuSharesFeature = "gpu-shares";

/** The `[[hook]]` tables of a type, and the request `deliveries`. */
export const hooksFeature = "hooks";

/** The node counts the hours of its attempts, and keeps those of other nodes. */
export const hoursFeature = "hours";

/** The node sends the tarball of one item of a pack. */
export const itemsFeature = "items";

/** The option `killGraceMs`, and the key `kill_grace` of `[[schedule]]`. */
export const killGraceFeature = "kill-grace";

/** The node answers the request `directory`, and runs no task in another copy of its directory. */
export const localDirectoriesFeature = "local-directories";

/** The node searches its logs for another node. */
export const logSearchFeature = "log-search";
/** The node leaves excluded paths and virtual environments out of a tarball. */
export const archiveFilterFeature = "archive-filter";

/** The option `oomPolicy`, and the key `oom_policy` of a type. */
export const oomPolicyFeature = "oom-policy";

/** `cwd` and `labels` in types and steps, and the keys of `[[schedule]]` that came with them. */
export const optionKeysFeature = "option-keys";

/** Access tokens with a user, `own` or `maxPriority`. */
export const ownersFeature = "owners";

/** Arrays whose members each run several items, and the key `pack` of a step. */
export const packsFeature = "packs";

/** The node runs a person's container with Apptainer, as that person. */
export const personImagesFeature = "person-images";

/**
 * Workflow runs with one version of their files, and the keys of type files that came with them.
 */
export const pipelinesFeature = "pipelines";

/** The step keys `uses` and `if = "no_failure"`, and retries that move or name single members. */
export const preciseRetriesFeature = "precise-retries";

/** The option and the key `preemptible`. */
export const preemptibleFeature = "preemptible";

/** The node gives a `private` upload to its owner alone. */
export const privateFilesFeature = "private-files";

/** The node serves a repeated `hold` request from the transfer that is in progress. */
export const repeatedHoldFeature = "repeated-hold";

/** Tasks that keep the limits of their token, and pass them to their members and cleanups. */
export const rightsFeature = "rights";

/** The key `title` of `[[schedule]]`. */
export const scheduleTitlesFeature = "schedule-titles";

/** The sealed environment of `run --here --detach`. */
export const sealedFeature = "sealed-environment";

/** Workflows and schedules with a sealed environment. */
export const sealedRunsFeature = "sealed-runs";

/** The node obeys the `#!` line of a command. */
export const shebangFeature = "shebang";

/** The key `shm_size` of a type's `[container]` table. */
export const shmSizeFeature = "shm-size";

/** The node reads records in which a summary replaces the oldest epochs. */
export const shortChainsFeature = "short-chains";

/** The node chooses no voter that has the setting `sleeps`. */
export const sleepsFeature = "sleeps";

/** Streams into tasks, and the options `tty`, `interactive`, `here` and `ports`. */
export const streamsFeature = "streams";

/** Tasks and schedules whose type is a submitted file. */
export const submittedFilesFeature = "submitted-files";

/** The node takes over stranded tasks on request. */
export const takeoverFeature = "takeover";

/** Tasks that keep the limit of `timeout_max`, and pass it to their members and cleanups. */
export const timeoutMaxFeature = "timeout-max";

/** The node answers `holding` requests, and sends the parts of an archive that are asked for. */
export const transfersFeature = "transfers";

/** The node keeps the source of a cluster type when it changes that type. */
export const typeSourcesFeature = "type-sources";

/** The node knows the setting `wake_on_lan`, and wakes the machines that have it. */
export const wakeOnLanFeature = "wake-on-lan";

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
  checkpointFilesFeature,
  "gangs",
  "resources",
  "pool",
  "pause",
  "usage",
  "drivers",
  "temporary",
  compactProbesFeature,
  pipelinesFeature,
  repeatedHoldFeature,
  takeoverFeature,
  "restore",
  alertsFeature,
  shmSizeFeature,
  alwaysFeature,
  privateFilesFeature,
  transfersFeature,
  streamsFeature,
  ownersFeature,
  amendFeature,
  gpuSharesFeature,
  hooksFeature,
  logSearchFeature,
  archiveFilterFeature,
  packsFeature,
  batchesFeature,
  sealedFeature,
  sealedRunsFeature,
  rightsFeature,
  oomPolicyFeature,
  commandsFeature,
  fileTimesFeature,
  preciseRetriesFeature,
  itemsFeature,
  gpuCardsFeature,
  preemptibleFeature,
  accountsFeature,
  optionKeysFeature,
  sleepsFeature,
  shortChainsFeature,
  localDirectoriesFeature,
  killGraceFeature,
  checkpointPathsFeature,
  drainPreemptsFeature,
  gangVariablesFeature,
  adoptFeature,
  typeSourcesFeature,
  scheduleTitlesFeature,
  shebangFeature,
  submittedFilesFeature,
  personImagesFeature,
  timeoutMaxFeature,
  hoursFeature,
  wakeOnLanFeature,
];

/** Append new features here. A name that was released must keep its meaning. */
export const supportedFeatures: readonly string[] = [...baselineFeatures];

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
 * Version 0.1.0 ignores `requires`, so each required feature is also a tag. The tag contains a
 * space, which users' tags cannot, so no worker of that version ever has it.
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
