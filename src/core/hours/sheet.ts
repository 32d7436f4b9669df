// Daily totals of each owner's run time. @see docs/protocol.md#hours

import { type Hash, isTaskId, type NodeId, type TaskId, taskIdOf } from "../ids.ts";
import { limits } from "../limits.ts";

export const dayMs = 86_400_000;

/** Days since 1970, in UTC. */
export function dayOf(unixMs: number): number {
  return Math.max(0, Math.floor(unixMs / dayMs));
}

/** It has the form of a task id, so that sheets can use the same kind of Merkle trie. */
export type SheetId = TaskId;

export function sheetId(hash: Hash, key: string): SheetId {
  return taskIdOf(hash, { kind: "key", namespace: "hours", key });
}

/**
 * The totals of some owners on one day. Only the process that created a sheet changes it, so the
 * copy with the higher version wins.
 */
export interface Sheet {
  readonly id: SheetId;
  readonly version: number;
  readonly day: number;
  /** The day on which it was created. That is after `day` if the attempt ran past midnight. */
  readonly createdOn: number;
  readonly owners: readonly string[];
  /** In the order of `owners`, like `gpuMs`. */
  readonly cpuMs: readonly number[];
  readonly gpuMs: readonly number[];
  readonly gap?: Gap;
}

export type GapCause = "older" | "lost" | "removed" | "unreachable" | "damaged" | "expired";

/** Hours that may be missing from the totals. */
export interface Gap {
  /** A `GapCause`, or one of a later version. */
  readonly cause: string;
  /** The node's name. Empty if the gap concerns all nodes. */
  readonly node: string;
  /** 0 if it is unknown. */
  readonly firstDay: number;
  readonly lastDay: number;
}

export function gapOf(cause: GapCause, node: string, lastDay: number, firstDay = 0): Gap {
  return { cause, node, firstDay, lastDay };
}

export function emptySheet(id: SheetId, day: number, createdOn: number): Sheet {
  return { id, version: 1, day, createdOn, owners: [], cpuMs: [], gpuMs: [] };
}

/** Its id follows from its contents, so any number of nodes can record the same gap. */
export function gapSheet(hash: Hash, gap: Gap): Sheet {
  const { cause, node, firstDay, lastDay } = gap;
  const id = sheetId(hash, `${cause} ${firstDay} ${lastDay} ${node}`);
  return { ...emptySheet(id, lastDay, lastDay), gap };
}

/** Whom an attempt's run time is counted for, and at which rate. */
export interface Rate {
  readonly owner: string;
  readonly cpus: number;
  readonly gpus: number;
}

/** Kept in the attempt's journal entry, because the task may be deleted while it runs. */
export interface Charge extends Rate {
  /** The identity that claimed the attempt. */
  readonly node: NodeId;
}

/** A period of run time, in Unix milliseconds. */
export interface Span extends Rate {
  readonly from: number;
  readonly to: number;
}

/** The days of a span, as far back as days are kept. */
export function daysOf({ from, to }: Span): readonly number[] {
  if (to <= from) return [];
  const last = dayOf(to - 1);
  const first = Math.max(dayOf(from), last - limits.hoursDaysKept);
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}

export function hasRoomFor({ owners }: Sheet, owner: string): boolean {
  return owners.length < limits.sheetOwnersMax || owners.includes(owner);
}

/** Adds the part of the span that falls on the sheet's day. */
export function withSpan(sheet: Sheet, { owner, cpus, gpus, from, to }: Span): Sheet {
  const midnight = sheet.day * dayMs;
  const ms = Math.max(0, Math.min(to, midnight + dayMs) - Math.max(from, midnight));
  const owners = sheet.owners.includes(owner) ? sheet.owners : [...sheet.owners, owner];
  const plus = (totals: readonly number[], rate: number): readonly number[] =>
    owners.map((name, at) => (totals[at] ?? 0) + (name === owner ? Math.round(ms * rate) : 0));
  return { ...sheet, owners, cpuMs: plus(sheet.cpuMs, cpus), gpuMs: plus(sheet.gpuMs, gpus) };
}

/**
 * Joins spans that end together, so that thousands of running attempts fit in a frame. Spans of one
 * rate that began on the same day have the same daily totals as one span from their mean start.
 */
export function joinSpans(spans: readonly Span[]): readonly Span[] {
  const groups = Map.groupBy(spans, ({ owner, cpus, gpus, from, to }) =>
    [cpus, gpus, dayOf(from), to, owner].join(),
  );
  return [...groups.values()].flatMap((group) => {
    const [first] = group;
    if (first === undefined) return [];
    const { length } = group;
    const totalMs = group.reduce((sum, { from, to }) => sum + (to - from), 0);
    const from = first.to - totalMs / length;
    return { ...first, from, cpus: first.cpus * length, gpus: first.gpus * length };
  });
}

/**
 * Sheets that were created before this day are deleted. It counts the days on which sheets were
 * created and reads no clock, so a wrong date displaces one day instead of all.
 */
export function firstKeptDay(creationDays: Iterable<number>): number {
  return [...creationDays].toSorted((a, b) => b - a)[limits.hoursDaysKept] ?? 0;
}

/** Checks a sheet from a backup. */
export function isSheet(value: unknown): value is Sheet {
  const { id, version, day, createdOn, owners, cpuMs, gpuMs, gap } = fieldsOf(value);
  if (typeof id !== "string" || !isTaskId(id) || !Array.isArray(owners)) return false;
  const isColumn = (column: unknown): boolean =>
    Array.isArray(column) && column.length === owners.length && column.every(isCount);
  return (
    [version, day, createdOn].every(isCount) &&
    owners.length <= limits.sheetOwnersMax &&
    owners.every((owner) => typeof owner === "string") &&
    [cpuMs, gpuMs].every(isColumn) &&
    (gap === undefined || isGap(gap))
  );
}

function isGap(value: unknown): boolean {
  const { cause, node, firstDay, lastDay } = fieldsOf(value);
  const hasTexts = typeof cause === "string" && typeof node === "string";
  return hasTexts && isCount(firstDay) && isCount(lastDay);
}

function fieldsOf(value: unknown): Partial<Record<string, unknown>> {
  return typeof value === "object" && value !== null ? value : {};
}

function isCount(value: unknown): boolean {
  return Number.isInteger(value) && Number(value) >= 0;
}
