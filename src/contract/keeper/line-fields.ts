import { taskCauses } from "../../core/causes.ts";
import type { TaskId } from "../../core/ids.ts";
import { olderCause } from "../../core/older-data/reason-sentences.ts";
import type { Usage } from "../../core/resources/usage.ts";
import type { RunEnd } from "../../core/store/journal.ts";

/**
 * A parsed JSON line. The field readers below are hand-written, because the keeper must stay small
 * and has no schema library. They throw {@link LineFault}, which the line parser turns into a
 * result.
 */
export type Fields = Readonly<Record<string, unknown>>;

/** A malformed line. */
export class LineFault extends Error {}

export function fieldsOf(line: string): Fields {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch (cause) {
    throw new LineFault("the line is not JSON", { cause });
  }
  return objectOf(value, "the line");
}

export function objectOf(value: unknown, name: string): Fields {
  if (typeof value === "object" && value !== null && !Array.isArray(value)) return value as Fields;
  throw new LineFault(`${name} is not an object`);
}

export function textOf(fields: Fields, name: string): string {
  const value = fields[name];
  if (typeof value === "string") return value;
  throw new LineFault(`${name} is not a string`);
}

/** Reads a non-negative safe integer. */
export function countOf(fields: Fields, name: string): number {
  const value = fields[name];
  if (typeof value === "number" && Number.isSafeInteger(value) && value >= 0) return value;
  throw new LineFault(`${name} is not a non-negative integer`);
}

/** Identifies one attempt of a task. */
export interface RunName {
  readonly id: TaskId;
  readonly attempt: number;
}

export function runNameOf(fields: Fields): RunName {
  return { id: textOf(fields, "id") as TaskId, attempt: countOf(fields, "attempt") };
}

const causes = {
  exited: true,
  timedout: true,
  stopped: true,
  unstartable: true,
  lapsed: true,
  lost: true,
} as const satisfies Record<RunEnd["cause"], true>;

export function endOf(fields: Fields, name: string): RunEnd {
  const end = objectOf(fields[name], name);
  const cause = textOf(end, "cause");
  if (!Object.hasOwn(causes, cause)) throw new LineFault("unknown cause");
  const given = {
    cause: cause as RunEnd["cause"],
    at: countOf(end, "at"),
    ...(end["exitCode"] === undefined ? {} : { exitCode: countOf(end, "exitCode") }),
    ...(end["signal"] === undefined ? {} : { signal: textOf(end, "signal") }),
    ...(end["reason"] === undefined ? {} : { reason: textOf(end, "reason") }),
    ...(end["isKilled"] === true && { isKilled: true as const }),
    ...("unwrittenBytes" in end && { unwrittenBytes: countOf(end, "unwrittenBytes") }),
    ...(end["usage"] === undefined ? {} : { usage: usageOf(objectOf(end["usage"], "usage")) }),
  };
  const stated = end["breach"] ?? olderCause({ ...given, state: "ERROR" });
  const breach = stated ? taskCauses.find((known) => known === stated) : undefined;
  return breach === undefined ? given : { ...given, breach };
}

export function usageOf(fields: Fields): Usage {
  return { cpuMs: countOf(fields, "cpuMs"), memoryBytesPeak: countOf(fields, "memoryBytesPeak") };
}
