// Reading the results of many tasks at once. @see docs/protocol.md#reading-many-tasks

import { isTaskId, type TaskId } from "../ids.ts";
import type { ArchiveQuery, LogStream } from "../task/results.ts";

/** A task, or an item of a pack, whose results are read. */
export interface Read {
  readonly id: TaskId;
  /** Default: the newest. */
  readonly attempt?: number | undefined;
  readonly item?: number | undefined;
  /** As in `ArchivePart`. It replaces the list that the other reads share. */
  readonly have?: readonly string[] | undefined;
}

export type ArchiveChoice = Omit<ArchiveQuery, "offset" | "outputs">;

/** What is read of each task. */
export type Wanted = (
  | { readonly kind: "archive"; readonly part: ArchiveChoice }
  /** The tarball that a backup stores. */
  | { readonly kind: "backup" }
  | {
      readonly kind: "bytes" | "lines";
      readonly streams: readonly LogStream[];
      readonly tailLines?: number | undefined;
    }
  | { readonly kind: "search"; readonly streams: readonly LogStream[]; readonly text: string }
) & {
  /** The only types whose items the caller may see. */
  readonly types?: readonly string[] | undefined;
};

export interface ReadsRequest {
  readonly reads: readonly Read[];
  readonly wanted: Wanted;
}

/** The result of one read, which is one line of JSON. With only an `id`, it is too large. */
export interface ReadAnswer<Event = unknown> {
  readonly id: string;
  /** A tar.gz in base64. */
  readonly archive?: string;
  readonly events?: readonly Event[];
  readonly isTailOnly?: true;
  readonly error?: { readonly error: string; readonly code: string; readonly details: object };
}

type Fields = Partial<Record<string, unknown>>;

/** Parses a peer's request. Returns undefined if this version does not understand it. */
export function readReadsRequest({ reads, wanted }: Fields): ReadsRequest | undefined {
  if (!Array.isArray(reads) || !reads.every(isRead) || !isWanted(wanted)) return undefined;
  return { reads, wanted };
}

function isRead(value: unknown): value is Read {
  const { id, attempt = 1, item = 0, have = [] }: Fields = value ?? {};
  const isTask = typeof id === "string" && isTaskId(id);
  return isTask && [attempt, item].every(Number.isSafeInteger) && isTextList(have);
}

function isWanted(value: unknown): value is Wanted {
  const { kind, types = [], part, streams, tailLines = 0, text }: Fields = value ?? {};
  if (!isTextList(types)) return false;
  if (kind === "backup") return true;
  if (kind === "archive") return isArchiveChoice(part);
  if (!isTextList(streams) || streams.some((one) => one !== "stdout" && one !== "stderr"))
    return false;
  if (kind === "search") return typeof text === "string" && text !== "";
  return (kind === "bytes" || kind === "lines") && Number.isSafeInteger(tailLines);
}

/** A choice that this version does not know must not be ignored. */
function isArchiveChoice(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  return Object.entries(value).every(([name, given]) => {
    if (name === "have" || name === "exclude") return isTextList(given);
    return (name === "changed" || name === "environments") && typeof given === "boolean";
  });
}

function isTextList(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((each) => typeof each === "string");
}
