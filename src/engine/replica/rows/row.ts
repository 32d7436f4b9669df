import { userTags } from "../../../core/features.ts";
import type { NodeId, TaskId } from "../../../core/ids.ts";
import { writtenPath } from "../../../core/output/creates.ts";
import { referencedFiles } from "../../../core/output/referenced-files.ts";
import { hasHoldings } from "../../../core/record/holder.ts";
import { isAutomatic } from "../../../core/record/kind.ts";
import type { TaskRecord } from "../../../core/record/record.ts";
import type { Value } from "../../../core/register/value.ts";
import type { CleanupOf } from "../../../core/spec/cleanup-rule.ts";
import { unended } from "../../../core/spec/dependency.ts";
import type { Membership } from "../../../core/spec/progress.ts";
import type { TaskSpec } from "../../../core/spec/spec.ts";
import { type ReservedTime, reservedTime } from "../../../core/stats/reserved-time.ts";
import { emptinessOf } from "../../../core/task/empty.ts";
import { type KnownPack, knownPack } from "../../../core/task/item-states.ts";
import { chosenRetentionMs, finishedAt, leavesAt } from "../../../core/task/leaves-at.ts";
import { ownState, type TaskState } from "../../../core/task/state.ts";

/** Closed tasks are grouped by their final state. A group that has started counts as claimed. */
export type Bucket = "open" | "claimed" | TaskState;

/**
 * A snapshot of a task's entry in the index. `record` is set only for live or recently closed
 * tasks. Its fields are getters, so a row cannot be copied by spreading.
 */
export interface Row extends ReservedTime {
  readonly id: TaskId;
  readonly createdAt: number;
  /** Unix milliseconds, or 0 if the task is not closed. */
  readonly finishedAt: number;
  /** When a closed task's retention ends, in Unix milliseconds. */
  readonly leavesAt: number;
  readonly bucket: Bucket;
  readonly type: string;
  readonly tags: readonly string[];
  /** The node of its current or last claim. */
  readonly node: NodeId | undefined;
  /** As its spec has it. See `TaskIndex.ownerOf`. */
  readonly specOwner: string;
  readonly account: string | undefined;
  /** Hashes of the task's uploads and outputs, which are kept as long as the task is. */
  readonly blobs: readonly string[];
  readonly details: RowDetails | undefined;
  /** Set if the task itself wrote no files: the number of its members. See `emptinessOf`. */
  readonly emptyWith: number | undefined;
  readonly record: TaskRecord | undefined;
}

/** Facts that many tasks lack. */
interface RowDetails {
  readonly name?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly retryOf?: TaskId;
  readonly schedule?: NonNullable<TaskSpec["schedule"]>;
  readonly member?: Omit<Membership, "item" | "isLimited" | "pack"> & { readonly pack?: KnownPack };
  /** The path of a step's `creates`, once an attempt may have written to it. */
  readonly wrote?: string;
  /** The dependencies that an unfinished task still waits for. */
  readonly awaits?: readonly TaskId[];
  /** Set only while the task is unfinished, so summaries do not have it. */
  readonly submittedFrom?: TaskId;
  readonly cleanupOf?: CleanupOf;
  readonly isAutomatic?: true;
  readonly hasKey?: true;
  /** Only for a run of a schedule: its retention period is not the default. */
  readonly hasRetention?: true;
  /** Only for a run of a schedule: the start of its current or last attempt. */
  readonly started?: { readonly node: NodeId; readonly at: number };
  /** Its files have been copied, or its retention asks for that. */
  readonly hasCopies?: true;
}

/** The part of a row that many tasks have in common. It lacks a member's `index`. */
export interface Shape extends Pick<
  Row,
  "bucket" | "type" | "tags" | "node" | "specOwner" | "account" | "blobs" | "details" | "emptyWith"
> {
  /** Those of `blobs` that are file lists. */
  readonly lists: readonly string[];
}

/** All that the index keeps of a record. Summaries store it: see `summaryFormat` to change it. */
export interface RowFacts extends ReservedTime, Pick<Row, "createdAt" | "finishedAt" | "leavesAt"> {
  /** -1 if the task has none. */
  readonly memberIndex: number;
  /** A `Shape` as JSON. Parsing it also detaches its strings from the decoded record. */
  readonly shape: string;
}

export function rowFactsOf(record: TaskRecord): RowFacts {
  const { value, spec } = record.decided;
  const files = referencedFiles(record);
  const shape: Shape = {
    bucket: bucketOf(value, record),
    type: spec.type,
    tags: userTags(spec.tags),
    specOwner: spec.owner ?? spec.submittedBy,
    account: spec.account,
    node: value.phase === "CLAIMED" || value.phase === "CLOSED" ? value.owner : undefined,
    blobs: files.map(({ sha256 }) => sha256),
    lists: files.filter(({ isList }) => isList).map(({ sha256 }) => sha256),
    details: detailsOf(record),
    emptyWith: emptinessOf(record)?.members,
  };
  return {
    createdAt: record.createdAt,
    finishedAt: finishedAt(record),
    leavesAt: leavesAt(record),
    ...reservedTime(record),
    memberIndex: spec.member?.index ?? -1,
    shape: JSON.stringify(shape),
  };
}

const none: readonly string[] = [];
const shared = (list: readonly string[]) => (list.length === 0 ? none : list);

export function parseShape(text: string): Shape {
  const { bucket, type, tags, node, specOwner, account, blobs, lists, details, emptyWith } =
    JSON.parse(text) as Shape;
  return {
    bucket,
    type,
    tags: shared(tags),
    node,
    specOwner,
    account,
    blobs: shared(blobs),
    lists: shared(lists),
    details,
    emptyWith,
  };
}

const automatic: RowDetails = { isAutomatic: true };
const onlyKey: RowDetails = { hasKey: true };
const onlyCopies: RowDetails = { hasCopies: true };
const keyAndCopies: RowDetails = { ...onlyKey, ...onlyCopies };

function flagsOf(record: TaskRecord): RowDetails | undefined {
  const { key, retention } = record.decided.spec;
  const hasCopies = (retention?.copies ?? 1) > 1 || hasHoldings(record);
  if (key === undefined) return hasCopies ? onlyCopies : undefined;
  return hasCopies ? keyAndCopies : onlyKey;
}

function detailsOf(record: TaskRecord): RowDetails | undefined {
  const { retryOf } = record;
  const { name, labels, schedule, cleanupOf } = record.decided.spec;
  const flags = isAutomatic(record) ? { ...flagsOf(record), ...automatic } : flagsOf(record);
  const { member, awaits, submittedFrom } = linksOf(record);
  if (
    (name ?? labels ?? retryOf ?? schedule ?? member ?? awaits ?? cleanupOf ?? submittedFrom) ===
    undefined
  )
    return flags;
  const own = { name, labels, retryOf, schedule, member, awaits, cleanupOf, submittedFrom };
  return { ...own, wrote: writtenPath(record), ...flags, ...runDetailsOf(record) } as RowDetails;
}

function runDetailsOf(record: TaskRecord): RowDetails | undefined {
  const { value, spec } = record.decided;
  if (spec.schedule === undefined) return undefined;
  const started = record.started[value.n];
  return {
    ...(chosenRetentionMs(record) !== undefined && { hasRetention: true }),
    ...(started && { started: { node: started.node, at: started.at } }),
  };
}

function linksOf(record: TaskRecord) {
  const { value, spec } = record.decided;
  const { member, after } = spec;
  return {
    member: member && {
      ...member,
      index: undefined,
      item: undefined,
      isLimited: undefined,
      pack: knownPack(record),
    },
    submittedFrom: value.phase === "CLOSED" ? undefined : spec.submittedFrom,
    awaits: after && value.phase !== "CLOSED" ? unended(spec).map(({ id }) => id) : undefined,
  };
}

function bucketOf(value: Value, record: TaskRecord): Bucket {
  switch (value.phase) {
    case "OPEN":
      return record.decided.spec.progress === undefined ? "open" : "claimed";
    case "CLAIMED":
      return "claimed";
    case "MOVED":
      return bucketOf(value.carry, record);
    case "CLOSED":
      return ownState(record);
  }
}
