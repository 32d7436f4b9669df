import type { Wanted } from "../data/wanted.ts";
import { isTaskId, type TaskId } from "../ids.ts";
import type { CallerLimits } from "../rights/rights.ts";
import { type DataTree, isDataTree } from "../spec/data-use.ts";
import { type StreamRequest, streamVerbs } from "../stream/request.ts";
import type { ArchivePart, ByteRange, ItemPart, LogStream } from "../task/results.ts";
import { readReadsRequest, type ReadsRequest } from "./reads.ts";

/** An item's part of one of its pack's logs. */
export interface LogSpan {
  readonly range: ByteRange;
  /** The bytes that the runner dropped. The range has a line of `lineBytes` instead. */
  readonly cut?: readonly [from: number, to: number, lineBytes: number];
}

/** A search for literal text in one log file. */
export interface LogSearch {
  readonly id: TaskId;
  readonly stream: LogStream;
  readonly attempt?: number;
  readonly text: string;
  /** Asks for the places around this offset, as `findPlaces` gives them, instead of the lines. */
  readonly around?: number;
  /** Searches only this part, as if it were the whole log. */
  readonly span?: LogSpan;
}

/** A request that gets its own stream, separate from the control stream. */
export type BulkRequest =
  | {
      readonly kind: "result";
      readonly id: TaskId;
      readonly path: string;
      readonly attempt?: number;
      /** Offset of the first byte. */
      readonly start: number;
    }
  /** The task's directory, as a tar.gz. */
  | ({ readonly kind: "archive"; readonly id: TaskId; readonly attempt?: number } & ArchivePart)
  /** The findings, as lines of JSON. */
  | ({ readonly kind: "search" } & LogSearch)
  /** One line for each read: its answer as JSON, or nothing if it failed. */
  | ({ readonly kind: "reads" } & ReadsRequest)
  /** An uploaded file, by the SHA-256 of its content. */
  | { readonly kind: "blob"; readonly sha256: string }
  /** The bytes of an uploaded file from `start` to `end`. */
  | {
      readonly kind: "slice";
      readonly sha256: string;
      readonly start: number;
      readonly end: number;
    }
  /** Files of a data set, as frames. The response ends at the first that the node lacks. */
  | ({ readonly kind: "data"; readonly tree: DataTree } & Wanted)
  /** Frames in both directions. */
  | ({ readonly kind: "stream" } & StreamRequest)
  /** Attached workers, which exist for as long as the stream stays open. */
  | { readonly kind: "workers"; readonly tags: readonly string[]; readonly count: number };

/** The response header, which says whether any bytes follow. */
export type BulkAnswer = "bytes" | "absent";

/** Parses a peer's request. Returns undefined if this version does not understand it. */
export function readBulkRequest(head: unknown): BulkRequest | undefined {
  if (typeof head !== "object" || head === null || !("kind" in head)) return undefined;
  const { kind, sha256, tags, count }: Fields = head;
  if (kind === "blob" && typeof sha256 === "string") return { kind, sha256 };
  if (kind === "slice") return readSliceRequest(head);
  if (kind === "data") return readDataRequest(head);
  if (kind === "reads") {
    const request = readReadsRequest(head);
    return request && { kind, ...request };
  }
  if (kind === "workers" && isStringArray(tags) && typeof count === "number") {
    return { kind, tags, count };
  }
  return readTaskRequest(head);
}

type Fields = Partial<Record<string, unknown>>;

function readSliceRequest({ sha256, start, end }: Fields): BulkRequest | undefined {
  if (typeof sha256 !== "string" || typeof start !== "number" || typeof end !== "number")
    return undefined;
  return 0 <= start && start < end ? { kind: "slice", sha256, start, end } : undefined;
}

function readDataRequest({ tree, ranges, offset }: Fields): BulkRequest | undefined {
  if (typeof tree !== "string" || !isDataTree(tree) || typeof offset !== "number") return undefined;
  const isValid = Array.isArray(ranges) && ranges.every(isByteRange) && isByteRange([0, offset]);
  return isValid ? { kind: "data", tree, ranges, offset } : undefined;
}

function readTaskRequest({
  kind,
  id,
  path,
  attempt,
  start,
  ...rest
}: Fields): BulkRequest | undefined {
  if (typeof id !== "string" || !isTaskId(id)) return undefined;
  const task = { id, ...(typeof attempt === "number" ? { attempt } : {}) };
  if (kind === "stream") return readStreamRequest(id, rest);
  if (kind === "search") return readSearchRequest(task, rest);
  if (kind === "archive") return { kind, ...task, ...readArchivePart(rest) };
  if (kind !== "result" || typeof path !== "string" || typeof start !== "number") return undefined;
  return { kind, ...task, path, start };
}

function readStreamRequest(id: TaskId, fields: Fields): BulkRequest | undefined {
  const verb = streamVerbs.find((each) => each === fields["verb"]);
  const isAdmin = fields["isAdmin"] === true;
  const limits = fields["limits"] ? readLimits(fields["limits"]) : undefined;
  const { owner } = fields;
  const caller = {
    isAdmin,
    ...(typeof owner === "string" && { owner }),
    ...(limits && { limits }),
  };
  return verb && { kind: "stream", verb, id, ...caller };
}

function readLimits({ scope, own, maxPriority }: Fields): CallerLimits {
  return {
    scope: scope === "admin" ? scope : "submit",
    ...(own === true && { own }),
    ...(typeof maxPriority === "number" && { maxPriority }),
  };
}

function readSearchRequest(
  task: Pick<LogSearch, "id" | "attempt">,
  { stream, text, around, span }: Fields,
): BulkRequest | undefined {
  if (typeof text !== "string" || (stream !== "stdout" && stream !== "stderr")) return undefined;
  if (text === "" || (span !== undefined && !isLogSpan(span))) return undefined;
  const part = { ...(typeof around === "number" && { around }), ...(span && { span }) };
  return { kind: "search", ...task, stream, text, ...part };
}

function isLogSpan(value: unknown): value is LogSpan {
  const { range, cut = [0, 0, 0] }: Fields = value ?? {};
  return isByteRange(range) && Array.isArray(cut) && cut.length === 3 && isByteRange(cut);
}

function readArchivePart(fields: Fields): ArchivePart {
  const { changed, have, exclude, environments, offset, item, withHistory, lacks } = fields;
  return {
    ...(changed === true && { changed }),
    ...(isStringArray(have) && { have }),
    ...(isStringArray(exclude) && { exclude }),
    ...(environments === false && { environments }),
    ...(typeof offset === "number" && { offset }),
    ...(isItemPart(item) && { item }),
    ...(withHistory === true && { withHistory }),
    ...(fields["withoutBackups"] === true && { withoutBackups: true }),
    ...(Array.isArray(lacks) && lacks.every(isStringPair) && { lacks }),
  };
}

function isStringPair(value: unknown): value is readonly [string, string] {
  return isStringArray(value) && value.length === 2;
}

function isItemPart(value: unknown): value is ItemPart {
  const { index, stdout, stderr }: Fields = value ?? {};
  return Number.isSafeInteger(index) && isByteRange(stdout) && isByteRange(stderr);
}

function isByteRange(value: unknown): value is ByteRange {
  if (!Array.isArray(value) || !value.every(Number.isSafeInteger)) return false;
  return 0 <= value[0] && value[0] <= value[1];
}

function isStringArray(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((each) => typeof each === "string");
}
