import type { Viewpoint } from "../../core/access/owner.ts";
import { BlanketError } from "../../core/errors.ts";
import {
  isTaskId,
  isTaskIdPrefix,
  shortIdDigits,
  idOfKey,
  type Hash,
  type TaskId,
} from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { comparePositions } from "../../core/task/filter.ts";
import type { TaskIndex } from "./task-index.ts";

/** The possible meanings of a string with which a user refers to a task. */
export interface TaskReference extends Viewpoint {
  /** As the user gave it. */
  readonly text: string;
  /** An id or the start of one, in lower case. */
  readonly prefix?: string;
  readonly name?: string;
  /** The id of the task that has the string as its idempotency key. */
  readonly keyId?: TaskId;
}

/**
 * `name:TEXT` and `key:TEXT` rule out the other meanings of TEXT. So does a full id: a task's token
 * is bound to one, and must not reach another task that takes it as a name.
 */
export function parseTaskReference(hash: Hash, text: string, account?: string): TaskReference {
  const prefix = text.toLowerCase();
  if (isTaskId(prefix)) return { text, prefix };
  if (text === "") return { text };
  if (text.startsWith("name:")) return { text, name: text.slice("name:".length) };
  if (text.startsWith("key:"))
    return { text, keyId: idOfKey(hash, text.slice("key:".length), account) };
  const keyId = idOfKey(hash, text, account);
  return { text, name: text, keyId, ...(isTaskIdPrefix(prefix) ? { prefix } : {}) };
}

/** Implements `Replica.resolve`. docs/rest.md describes the order of precedence. */
export function resolveId(
  index: TaskIndex,
  damaged: ReadonlySet<TaskId>,
  reference: TaskReference,
): TaskId {
  const { text, prefix, keyId, types } = reference;
  const rows = types === undefined ? index : rowsOfTypes(index, types);
  if (prefix !== undefined && isTaskId(prefix) && rows.get(prefix) !== undefined) return prefix;
  const byPrefix = prefix === undefined ? [] : rows.byPrefix(prefix, 3);
  const matches = new Set(candidates(rows, reference, byPrefix));
  const exact = ownAmong(rows, reference, matches) ?? matches;
  if (exact.size > 1) throw ambiguous(rows, reference, exact, exact.size < matches.size);
  const [only] = exact;
  if (only !== undefined) return only;
  if (byPrefix.length > 1) {
    throw new BlanketError(
      "ID_AMBIGUOUS",
      `several tasks start with ${text} (${byPrefix.join(", ")} …); give more digits.`,
      { id: text, candidates: byPrefix },
    );
  }
  // The type of a damaged task is unknown, and the number of all tasks must not show.
  if (types !== undefined)
    throw unknown(text, "`blanket ps -a` lists the tasks that this token can see");
  for (const id of damaged) {
    if (id === keyId || (prefix !== undefined && id.startsWith(prefix))) return id;
  }
  const listed = index.buckets().reduce((sum, bucket) => sum + index.topLevel(bucket).length, 0);
  throw unknown(text, listingHint(listed));
}

type Rows = Pick<TaskIndex, "get" | "byPrefix" | "byName" | "ownerOf">;

function rowsOfTypes(index: TaskIndex, types: readonly string[]): Rows {
  const isVisible = (id: TaskId) => types.includes(index.get(id)?.type ?? "");
  return {
    ownerOf: index.ownerOf,
    get: (id) => (isVisible(id) ? index.get(id) : undefined),
    byPrefix: (prefix, limit) => index.byPrefix(prefix, Infinity).filter(isVisible).slice(0, limit),
    byName: (name) => index.byName(name).filter(isVisible),
  };
}

function candidates(
  rows: Rows,
  { text, name, keyId }: TaskReference,
  byPrefix: readonly TaskId[],
): readonly TaskId[] {
  const named = name === undefined ? [] : rows.byName(name);
  // A retry has its original's name, and takes its place.
  const retried = new Set(named.map((id) => rows.get(id)?.details?.retryOf));
  const byName = named.filter((id) => !retried.has(id));
  if (byPrefix.length === 1) {
    // A few digits may start an id by chance, so they must not silently override a name such as 42.
    return text.length < shortIdDigits ? [...byPrefix, ...byName] : byPrefix;
  }
  return keyId === undefined || rows.get(keyId) === undefined ? byName : [...byName, keyId];
}

function areAllNamed(rows: Rows, { name }: TaskReference, ids: ReadonlySet<TaskId>): boolean {
  const named = new Set(name === undefined ? [] : rows.byName(name));
  return [...ids].every((id) => named.has(id));
}

/** Undefined if the caller has none. An owner does not settle a clash with a key or an id. */
function ownAmong(rows: Rows, reference: TaskReference, ids: ReadonlySet<TaskId>) {
  const { owners } = reference;
  if (owners === undefined || ids.size < 2 || !areAllNamed(rows, reference, ids)) return undefined;
  const own = [...ids].filter((id) => {
    const row = rows.get(id);
    return row !== undefined && owners.includes(rows.ownerOf(row));
  });
  return own.length === 0 ? undefined : new Set(own);
}

function ambiguous(
  rows: Rows,
  reference: TaskReference,
  ids: ReadonlySet<TaskId>,
  areOnlyOwn: boolean,
): BlanketError {
  const { text } = reference;
  const isName = areAllNamed(rows, reference, ids);
  const all = [...ids].flatMap((id) => rows.get(id) ?? []);
  const newest = all.toSorted((a, b) => comparePositions(b, a)).slice(0, limits.candidatesMax);
  const unfinished = all.filter(({ finishedAt }) => finishedAt === 0);
  const hasOneOwner = new Set(all.map(rows.ownerOf)).size === 1;
  const owners = newest.map(rows.ownerOf);
  const listed = newest.map(({ id, bucket, finishedAt }, index) => {
    const whose = new Set(owners).size > 1 ? ` of ${owners[index]}` : "";
    return `${id.slice(0, shortIdDigits)}${whose} ${finishedAt > 0 ? bucket : "not ended"}`;
  });
  const more = ids.size > newest.length ? " …" : "";
  return new BlanketError(
    "ID_AMBIGUOUS",
    `${JSON.stringify(text)} matches ${ids.size} ${areOnlyOwn ? "of your " : ""}tasks (newest first: ${listed.join(", ")}${more}); use an id.`,
    {
      id: text,
      candidates: newest.map(({ id }) => id),
      ...(isName && { newest: newest[0]?.id }),
      ...(isName && hasOneOwner && unfinished.length === 1 && { unfinished: unfinished[0]?.id }),
    },
  );
}

function listingHint(count: number): string {
  const listed = count === 1 ? "the only task" : `all ${count.toLocaleString("en")}`;
  return count === 0 ? "There are no tasks yet" : `\`blanket ps -a\` lists ${listed}`;
}

function unknown(text: string, hint: string): BlanketError {
  const missing = isTaskIdPrefix(text.toLowerCase())
    ? `no task starts with ${text}`
    : `no task has the id, name or key ${JSON.stringify(text)}`;
  const problem = text === "" ? "the task id is empty" : missing;
  return new BlanketError("TASK_UNKNOWN", `${problem}. ${hint}.`, { id: text });
}
