import type { NodeId } from "../ids.ts";
import { limits } from "../limits.ts";
import { carried } from "../register/value.ts";
import { isSensor } from "../spec/spec.ts";
import type { TaskRecord } from "./record.ts";

export const deletedParts = ["files", "environments", "uploads"] as const;
export const deletionCauses = ["quota", "shortage"] as const;

/** Something of an ended task that a node deleted to free space. */
export interface Deletion {
  /** `files` are the directories of all attempts, with their logs. */
  readonly what: (typeof deletedParts)[number];
  readonly why: (typeof deletionCauses)[number];
  /** Unix milliseconds. */
  readonly at: number;
  /** The first few of the `environments`. */
  readonly paths?: readonly string[];
}

/**
 * One node's statement about which of a task's files it has. It is stored in the extension field
 * `files@NODE`, which only that node writes, so concurrent copies never overwrite each other. The
 * later statement wins in every version, because `compareData` compares `change` first.
 */
export interface Holding {
  /** Increases with each statement. */
  readonly change: number;
  /** Attempts that ran elsewhere, and whose directories this node has. */
  readonly has: readonly number[];
  /** Attempts whose directories this node had and no longer has, for example after a quota. */
  readonly lost: readonly number[];
  /** The attempt whose log tail this node keeps. */
  readonly tail?: number;
  /** At most one for each `what`. */
  readonly deleted?: readonly Deletion[];
}

const fieldPrefix = "files@";

export function isHoldingField(name: string): boolean {
  return name.startsWith(fieldPrefix);
}

export function hasHoldings(record: TaskRecord): boolean {
  return Object.keys(record).some(isHoldingField);
}

/** In node order. Malformed statements are skipped, because no schema checks extension fields. */
export function holdingsOf(record: TaskRecord): ReadonlyMap<NodeId, Holding> {
  const holdings = new Map<NodeId, Holding>();
  for (const name of Object.keys(record).filter(isHoldingField).toSorted()) {
    const value: unknown = Reflect.get(record, name);
    if (isHolding(value)) holdings.set(name.slice(fieldPrefix.length) as NodeId, value);
  }
  return holdings;
}

function isHolding(value: unknown): value is Holding {
  if (typeof value !== "object" || value === null) return false;
  const { change, has, lost }: Partial<Record<string, unknown>> = value;
  return typeof change === "number" && Array.isArray(has) && Array.isArray(lost);
}

/** Oldest first. Skips what a later version or a malformed statement says. */
export function deletionsOf(record: TaskRecord): readonly (Deletion & { readonly node: NodeId })[] {
  if (!hasHoldings(record)) return [];
  return [...holdingsOf(record)]
    .flatMap(([node, { deleted }]) =>
      (Array.isArray(deleted) ? deleted : []).filter(isDeletion).map((one) => ({ ...one, node })),
    )
    .toSorted((a, b) => a.at - b.at);
}

function isDeletion(value: unknown): value is Deletion {
  if (typeof value !== "object" || value === null) return false;
  const { what, why, at, paths = [] }: Partial<Record<string, unknown>> = value;
  return (
    deletedParts.some((part) => part === what) &&
    deletionCauses.some((cause) => cause === why) &&
    typeof at === "number" &&
    Array.isArray(paths)
  );
}

/** Replaces an earlier deletion of the same part, and keeps its paths. */
export function withDeletion(earlier: readonly Deletion[], next: Deletion): readonly Deletion[] {
  const same = earlier.find(({ what }) => what === next.what);
  const all = new Set([...(same?.paths ?? []), ...(next.paths ?? [])]);
  const paths = [...all].slice(0, limits.deletedPathsMax);
  return [...earlier.filter((one) => one !== same), { ...next, ...(all.size > 0 && { paths }) }];
}

export function withHolding(record: TaskRecord, node: NodeId, holding: Holding): TaskRecord {
  return { ...record, [fieldPrefix + node]: holding };
}

/** For an export or import: the statements are about the nodes of one cluster. */
export function withoutHoldings(record: TaskRecord): TaskRecord {
  if (!hasHoldings(record)) return record;
  const fields = Object.entries(record).filter(([name]) => !isHoldingField(name));
  return Object.fromEntries(fields) as unknown as TaskRecord;
}

/**
 * The node on which an attempt's files were created, by default those of the newest attempt.
 * Undefined if no attempt has started.
 */
export function holderOf(record: TaskRecord, attempt?: number): NodeId | undefined {
  const { decided, started, imported } = record;
  if (imported !== undefined) return imported.node;
  const { value } = decided;
  const known = started[attempt ?? value.n]?.node;
  if (known !== undefined || (attempt !== undefined && attempt !== value.n)) return known;
  if (value.phase === "CLAIMED" || value.phase === "CLOSED") return value.owner;
  return Object.values(started).at(-1)?.node;
}

/** The attempt that `holderOf` means by default. */
export function newestAttemptOf({ decided: { value }, started }: TaskRecord): number {
  if (value.phase === "CLAIMED" || value.phase === "CLOSED") return value.n;
  return Number(Object.keys(started).at(-1) ?? value.n);
}

/** The kept attempts that have ended, so that their files can be copied. Oldest first. */
export function endedAttemptsOf(record: TaskRecord): readonly number[] {
  const decided = record.decided.value;
  const value = carried(decided);
  const earlier = Object.keys(record.started)
    .map(Number)
    .filter((attempt) => attempt < value.n);
  const hasEnded =
    value.phase === "CLOSED"
      ? value.n > 0 && holderOf(record, value.n) !== undefined
      : value.phase === "OPEN" && value.n in record.started;
  if (isSensor(record.decided.spec.retry)) {
    return hasEnded && value.phase === "CLOSED" ? [value.n] : [];
  }
  return hasEnded ? [...earlier, value.n] : earlier;
}

/** The nodes that have an attempt's whole directory, the original first. Some may be removed. */
export function holdersOf(record: TaskRecord, attempt: number): readonly NodeId[] {
  const original = holderOf(record, attempt);
  const holdings = holdingsOf(record);
  const copies = [...holdings].filter(([, { has }]) => has.includes(attempt)).map(([node]) => node);
  const isKept = original !== undefined && holdings.get(original)?.lost.includes(attempt) !== true;
  return isKept ? [original, ...copies] : copies;
}

/** The nodes that have only the tail of an attempt's log. Some may be removed. */
export function tailHoldersOf(record: TaskRecord, attempt: number): readonly NodeId[] {
  return [...holdingsOf(record)]
    .filter(([, { tail, has }]) => tail === attempt && !has.includes(attempt))
    .map(([node]) => node);
}

/** Whether the node that ran the newest attempt has said that its directory is gone. */
export function isDirectoryLost(record: TaskRecord): boolean {
  if (!hasHoldings(record)) return false;
  const original = holderOf(record);
  return original !== undefined && !holdersOf(record, newestAttemptOf(record)).includes(original);
}
