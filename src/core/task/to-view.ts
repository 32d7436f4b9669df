import { personOf } from "../access/person.ts";
import type { Reason } from "../causes.ts";
import { jobStatusOf } from "../driver/job.ts";
import { userTags } from "../features.ts";
import type { NodeId } from "../ids.ts";
import { actionsOf } from "../record/actions.ts";
import {
  holderOf,
  holdersOf,
  isDirectoryLost,
  newestAttemptOf,
  tailHoldersOf,
} from "../record/holder.ts";
import type { Started, TaskRecord } from "../record/record.ts";
import type { Outcome, Value } from "../register/value.ts";
import { rfc3339 } from "../rfc3339.ts";
import { sealedEnvironmentOf, secretNamesField } from "../spec/file-reference.ts";
import { uploadsOf } from "../spec/group-files.ts";
import { decodeCodes, type LivePack } from "../spec/pack.ts";
import { isSensor } from "../spec/spec.ts";
import { boundedTimeout, limitReached, timeoutMaxOn } from "../spec/timeout-max.ts";
import { userFieldsView } from "../spec/user-fields.ts";
import { maskHidden, maskResult } from "../task-type/hidden-values.ts";
import { type Masked, maskSecrets } from "../task-type/mask.ts";
import { maskVariables, shownItem, recordedVariables } from "../task-type/run-variables.ts";
import { attemptFields, endFields, timeText } from "./attempt-view.ts";
import { causeOf } from "./cause-of.ts";
import { commitsField } from "./commits.ts";
import { deletionsField } from "./deletions.ts";
import type { GroupView } from "./group-view.ts";
import { knownPack } from "./item-states.ts";
import { finalOutcome } from "./late-outcome.ts";
import type { LiveFailure } from "./shell-verdict.ts";
import { impliedReason, outcomeState, type TaskState } from "./state.ts";
import type { CopyView, TaskView } from "./task-view.ts";

/** The progress that the task last reported. Kept in memory only. */
export interface Progress {
  /** 0 to 100. */
  readonly percent: number;
  readonly note: string | null;
  readonly pack?: LivePack;
  readonly failure?: LiveFailure;
}

/** Inputs to a task's view that are not in its record. */
export interface ViewFacts {
  readonly state: TaskState;
  readonly scheduleChanged?: boolean;
  readonly owner: string;
  /** Why the task is waiting or held, or null. */
  readonly reason: Reason | null;
  readonly progress: Progress | undefined;
  readonly retriedBy: string | undefined;
  readonly kept?: TaskView["kept"] | undefined;
  readonly group?: GroupView | undefined;
  /** It is a group, and none of its members has ever run. */
  readonly isUnstarted?: boolean;
  readonly notifications: TaskView["notifications"];
  readonly cleanups?: TaskView["cleanups"];
  readonly resultDirectory: string;
  /** The current type, for tasks that have not started. A started attempt records its own. */
  readonly type: {
    /** Variables that the type adds to the task's own environment. */
    readonly environment: Readonly<Record<string, string>>;
    readonly digest: string;
    readonly timeoutMs: number;
    readonly image?: string | undefined;
    readonly isFileUnread?: true;
  };
  /** The task's own variables with those that it inherits or gets as a member. */
  readonly variables?: Readonly<Record<string, string>>;
  nodeName(id: NodeId): string;
  /** The address at which others can probably reach a node. */
  hostOf?(id: NodeId): string;
  /** When the wall time of a temporary node stops its tasks. */
  readonly closesAt?: (node: NodeId) => number | undefined;
  /** The name of a node that holds files; undefined if it was removed from the cluster. */
  holderName(id: NodeId): string | undefined;
}

export function toTaskView(record: TaskRecord, context: ViewFacts): TaskView {
  const { value, spec } = record.decided;
  const started = record.started[value.n];
  const outcome = outcomeOf(record);
  const shown = shownVariables(record, started, context);
  const timeoutMs = boundedTimeout(
    spec,
    spec.timeoutMs ?? started?.timeoutMs ?? context.type.timeoutMs,
  );
  // V8 adds a plain field after a spread many times as slowly as a spread one.
  return {
    id: record.id,
    type: spec.type,
    state: context.state,
    ...reasonFields(record, outcome, context, shown),
    ...progressFields(context),
    ...recoveryFields(record, context),
    ...placeFields(record, started, context, shown),
    ...deletionsField(record, context.nodeName),
    ...runFields(record, started, context),
    ...userFieldsView(spec, { timeoutMs, retries: spec.retry.attempts - 1 }),
    ...fileField(started, context),
    ...driverFields(record, started, context),
    ...attemptFields(record, outcome, context, shown),
    ...commitsField(record),
    ...(sealedEnvironmentOf(spec) && { hasSealedEnvironment: true }),
    ...secretNamesField(spec),
    ...originFields(record, context),
    ...personOf(spec),
    ...(spec.editors && { editors: spec.editors }),
    ...scheduleFields(record, context.scheduleChanged),
    ...groupFields(record, context, shown),
    ...packFields(record),
    ...sequelFields(record, outcome, context),
    ...(context.kept && { kept: context.kept }),
    ...timeFields(record, started, outcome, context),
  };
}

export function outcomeOf(record: TaskRecord): Outcome | undefined {
  const { value } = record.decided;
  return value.phase === "CLOSED" ? finalOutcome(record) : record.ended[value.n];
}

function placeFields(
  record: TaskRecord,
  started: Started | undefined,
  context: ViewFacts,
  shown: Masked,
) {
  const { value, spec } = record.decided;
  return {
    tags: userTags(spec.tags),
    requires: spec.requires ?? [],
    resultDir: isDirectoryLost(record) ? "" : context.resultDirectory,
    copies: copiesOf(record, context),
    node: nodeOf(value, started, context),
    defaultEnv: shown.variables,
  };
}

function originFields(record: TaskRecord, context: ViewFacts) {
  const { value, spec } = record.decided;
  return {
    key: spec.key ?? null,
    files: uploadsOf(spec),
    voters: (record.chain.at(-1)?.voters ?? []).map((voter) => context.nodeName(voter)),
    submittedBy: spec.submittedBy,
    owner: context.owner,
    actions: actionsOf(record),
    revision: value.rev,
  };
}

function sequelFields(record: TaskRecord, outcome: Outcome | undefined, context: ViewFacts) {
  return {
    result: shownResult(record, outcome?.result),
    notifications: context.notifications,
    retryOf: record.retryOf ?? null,
    retriedBy: context.retriedBy ?? null,
  };
}

function reasonFields(
  record: TaskRecord,
  outcome: Outcome | undefined,
  context: ViewFacts,
  shown: Masked,
): Pick<TaskView, "reason" | "cause"> {
  const { state, reason: current } = context;
  if (current) return { reason: shown.text(current.text), cause: current.cause };
  const stated = reasonOfOutcome(record, outcome, state);
  const reason = stated ? shown.text(stated) : impliedReason(state, endFields(outcome));
  if (reason === null) return { reason, cause: null };
  // The outcome may be that of the attempt before a cancel, or of one that was not run again.
  if (state === "STOPPED" || state === "EXPIRED")
    return { reason, cause: stopCause(record, state) };
  const isOwn = outcome && (state !== "SKIPPED" || outcome.kind === "lost");
  const facts = { job: record.job ?? null, group: context.group };
  const start = record.decided.value.n === 0 && { startedAt: null };
  const ended = isOwn ? outcomeState(outcome.kind) : state;
  return { reason, cause: causeOf({ ...outcome, ...facts, ...start, state: ended }) };
}

function reasonOfOutcome(
  { decided, started }: TaskRecord,
  outcome: Outcome | undefined,
  state: TaskState,
) {
  const { spec, value } = decided;
  const attempt = started[value.n];
  const hasTimedOut = state === "TIMEDOUT" && attempt !== undefined && !isSensor(spec.retry);
  const limit = hasTimedOut && limitReached(spec, spec.timeoutMs ?? attempt.timeoutMs);
  if (!limit) return outcome?.reason;
  return outcome?.reason ? `${limit}; ${outcome.reason}` : limit;
}

function stopCause({ late, decided }: TaskRecord, state: TaskState): TaskView["cause"] {
  return late[decided.value.n]?.cause === "preempted" ? "preempted" : causeOf({ state });
}

function copiesOf(record: TaskRecord, context: ViewFacts): readonly CopyView[] | null {
  if (holderOf(record) === undefined) return null;
  const attempt = newestAttemptOf(record);
  const viewsOf = (nodes: readonly NodeId[], holds: CopyView["holds"]) =>
    nodes.flatMap((id) => {
      const node = context.holderName(id);
      return node === undefined ? [] : [{ node, holds }];
    });
  return [
    ...viewsOf(holdersOf(record, attempt), "all"),
    ...viewsOf(tailHoldersOf(record, attempt), "tail"),
  ];
}

export function shownResult(
  record: TaskRecord,
  result: TaskView["result"] | undefined,
): TaskView["result"] {
  return result ? maskResult(result, variablesOf(record)) : null;
}

function variablesOf({ decided, started }: TaskRecord) {
  return recordedVariables(decided.spec, Object.values(started).at(-1)?.typeEnvironment);
}

function recoveryFields(record: TaskRecord, { cleanups = [] }: ViewFacts) {
  const { checkpoint, decided } = record;
  const { cleanupOf } = decided.spec;
  return {
    checkpoint:
      checkpoint?.text === undefined ? null : maskHidden(checkpoint.text, variablesOf(record)),
    checkpointBytes: checkpoint?.tree?.sizeBytes ?? null,
    cleanups,
    cleanupOf: cleanupOf ? { id: cleanupOf.id, attempt: cleanupOf.attempt } : null,
  };
}

function scheduleFields({ decided: { spec } }: TaskRecord, scheduleChanged = false) {
  return {
    schedule: spec.schedule?.name ?? null,
    scheduledAt: timeText(spec.schedule?.at),
    ...(scheduleChanged && { scheduleChanged }),
  };
}

function groupWithStatus({ group, reason }: ViewFacts, shown: Masked): TaskView["group"] {
  if (group === undefined) return null;
  if (reason?.status === undefined) return { ...group, status: null };
  const { stopping, obstacle } = reason.status;
  return { ...group, status: { stopping, obstacle: obstacle && shown.text(obstacle) } };
}

function groupFields({ decided: { spec } }: TaskRecord, context: ViewFacts, shown: Masked) {
  const { member, after = [] } = spec;
  return {
    group: groupWithStatus(context, shown),
    parent: member?.group ?? null,
    step: member?.step ?? null,
    index: member?.index ?? null,
    item: shownItem(spec, shown),
    after: after.map(({ id, on, name, ended }) => ({ id, on, name, ended: ended !== undefined })),
  };
}

function packFields(record: TaskRecord): Partial<Pick<TaskView, "pack" | "item">> {
  const items = knownPack(record)?.items;
  if (items === undefined) return {};
  const size = decodeCodes(items).length;
  return { item: `pack of ${size}`, pack: { size, items } };
}

function percentOf({ total, running, waiting }: GroupView): number {
  return Math.floor((100 * (total - running - waiting)) / Math.max(total, 1));
}

function progressFields({ state, progress, group }: ViewFacts) {
  return {
    progress: state === "SUCCESS" ? 100 : group ? percentOf(group) : (progress?.percent ?? 0),
    progressNote: progress?.note ?? null,
  };
}

function shownVariables(
  { decided: { spec } }: TaskRecord,
  started: Started | undefined,
  context: ViewFacts,
) {
  const defaults = started === undefined ? context.type.environment : started.typeEnvironment;
  return maskVariables(spec, { defaults, given: context.variables ?? spec.environment });
}

/** The settings that the attempt ran with, or would run with if it has not started. */
function runFields(record: TaskRecord, started: Started | undefined, context: ViewFacts) {
  const { spec } = record.decided;
  const limitMs = timeoutMaxOn(spec);
  return {
    pid: started?.pid ?? 0,
    workerId: started?.worker ?? "",
    typeDigest: started?.typeDigest ?? context.type.digest,
    addresses: record.decided.value.phase === "CLAIMED" ? addressesOf(started, context) : {},
    ...(limitMs !== undefined && { timeoutMax: limitMs / 1_000 }),
    ...(started?.gpus && { gpus: started.gpus }),
  };
}

function addressesOf(started: Started | undefined, context: ViewFacts): TaskView["addresses"] {
  if (started?.ports === undefined) return {};
  const host = context.hostOf?.(started.node) ?? context.nodeName(started.node);
  const prefix = host.includes(":") ? `[${host}]` : host;
  return Object.fromEntries(
    Object.entries(started.ports).map(([name, port]) => [name, `${prefix}:${port}`]),
  );
}

function driverFields(record: TaskRecord, started: Started | undefined, context: ViewFacts) {
  const { image, driverOptions = {} } = record.decided.spec;
  return {
    image: (started ?? context.type).image ?? image ?? null,
    driverOptions: maskSecrets(driverOptions),
    job: jobOf(record),
    ...closingField(record, context),
  };
}

function closingField({ decided: { value } }: TaskRecord, context: ViewFacts) {
  const closesAt = value.phase === "CLAIMED" ? context.closesAt?.(value.owner) : undefined;
  return closesAt === undefined ? {} : { nodeClosesAt: rfc3339(closesAt) };
}

/** An attempt that has started has recorded its settings, so it needs no file. */
function fileField(started: Started | undefined, { type: { isFileUnread } }: ViewFacts) {
  return started === undefined && isFileUnread ? { isFileUnread } : {};
}

function jobOf({ job, decided: { value } }: TaskRecord): TaskView["job"] {
  if (job?.attempt !== value.n) return null;
  const state = value.phase === "CLAIMED" ? job.state : undefined;
  const wallTime = job.wallSeconds ? { wallTime: job.wallSeconds } : {};
  return { id: job.id, status: jobStatusOf(job, value), ...(state && { state }), ...wallTime };
}

function timeFields(
  record: TaskRecord,
  started: Started | undefined,
  outcome: Outcome | undefined,
  { isUnstarted }: ViewFacts,
) {
  const { value, spec } = record.decided;
  const startedAt = started?.at ?? (isUnstarted ? undefined : spec.progress?.startedAt);
  const finishedAt = value.phase === "CLOSED" ? (outcome?.at ?? record.createdAt) : undefined;
  const updatedAt = Math.max(record.createdAt, startedAt ?? 0, finishedAt ?? 0);
  return {
    createdTs: seconds(record.createdAt),
    createdAt: rfc3339(record.createdAt),
    startedTs: seconds(startedAt ?? 0),
    startedAt: timeText(startedAt),
    finishedTs: seconds(finishedAt ?? 0),
    finishedAt: timeText(finishedAt),
    lastUpdatedTs: seconds(updatedAt),
    lastUpdatedAt: rfc3339(updatedAt),
  };
}

function seconds(unixMs: number): number {
  return Math.floor(unixMs / 1_000);
}

function nodeOf(value: Value, started: Started | undefined, context: ViewFacts): string | null {
  if (started !== undefined) return context.nodeName(started.node);
  const owner = value.phase === "CLAIMED" || value.phase === "CLOSED" ? value.owner : undefined;
  return owner === undefined ? null : context.nodeName(owner);
}
