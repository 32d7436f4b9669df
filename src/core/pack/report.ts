// The two files through which a node talks to the runner of a pack. @see docs/protocol.md#packs

import type { DataPlace } from "../data/refused-write.ts";
import { isTable } from "../input/is-table.ts";
import type { Outcome } from "../register/value.ts";
import { countCodes, decodeCodes, encodeCodes, failureCodes, itemCodes } from "../spec/pack.ts";
import type { RetryPolicy } from "../spec/spec.ts";
import type { Environment } from "../task-type/environment.ts";
import { outcomeCause } from "../task/cause-of.ts";
import type { ByteRange, LogStream } from "../task/results.ts";

export const reportName = "blanket.pack";

/** The directory with a pack's uploads and inputs, if it has any. */
export const originalsName = "blanket.originals";

/** The variables that would act on the runner itself reach it with this prefix. */
export const shieldPrefix = "BLANKET_ITEM_ENV_";

export interface ManifestItem {
  /** Its place in the pack, from 0. */
  readonly offset: number;
  readonly index: number;
  readonly text: string;
  /** The text for the report, if it has a value that listings hide. */
  readonly shownText?: string;
  /** The masked cells of `Tally.columns`. */
  readonly row?: Environment;
  /** Set if it differs from the pack's. */
  readonly argv?: readonly string[];
  readonly variables?: Environment;
  /** It has failed in an earlier round, and starts after the others. */
  readonly isLater?: true;
  /** It fails without a start. */
  readonly problem?: string;
}

/** A manifest has the items' variables and commands, so no route serves a file with this prefix. */
export const manifestPrefix = "blanket.manifest.";

/** The runner's last argument is the name of its manifest. */
export function isPackRunner(argv: readonly string[]): boolean {
  return argv.at(-1)?.startsWith(manifestPrefix) === true;
}

/** It is on disk, so it has the names of secrets but not their values. */
export interface Manifest {
  readonly argv: readonly string[];
  readonly items: readonly ManifestItem[];
  readonly masked: readonly string[];
  readonly timeoutMs: number;
  readonly killGraceMs: number;
  readonly retry: RetryPolicy;
  readonly failuresMax: number;
  /** For each attempt of an item. If it is absent, the limit follows the free disk space. */
  readonly logBytesMax?: number;
  /** How many packs may share that space. */
  readonly slots?: number;
  readonly outputs: readonly string[];
  readonly optionalOutputs: readonly string[];
  readonly data?: readonly DataPlace[];
}

export function inStartOrder(items: readonly ManifestItem[]): readonly ManifestItem[] {
  return [...items.filter(({ isLater }) => !isLater), ...items.filter(({ isLater }) => isLater)];
}

/** The bytes of an item's output that were dropped. The pack's log has a line in their place. */
export type Cut = readonly [from: number, to: number, lineBytes: number];

export type ItemDetails = Pick<Outcome, "exitCode" | "signal" | "reason" | "cause" | "result"> & {
  readonly cuts?: Readonly<Partial<Record<LogStream, Cut>>>;
  /** The runner has planned another attempt. */
  readonly willRetry?: true;
};

/** The report's first line: the items to run. One whose text is its index is only that number. */
export type HeadLine = readonly (
  | number
  | readonly [index: number, text: string, row?: Environment]
)[];
/** A start is a line with the item's offset. Its end has the number of bytes that it logged. */
export type EndLine = readonly [
  code: string,
  durationUs: number,
  stdout: number,
  stderr: number,
  details?: ItemDetails,
];

/** The last attempt of an item. */
export interface ItemRun extends ItemDetails {
  /** Absent if it has not ended. */
  readonly code?: string;
  readonly attempt: number;
  readonly durationUs: number;
  readonly stdout: ByteRange;
  readonly stderr: ByteRange;
}

export interface ReportedItem {
  readonly index: number;
  readonly text: string;
  readonly row?: Environment;
  /** Absent if it has not started. */
  run?: ItemRun;
}

/** By offset. */
export type Report = ReadonlyMap<number, Readonly<ReportedItem>>;

const { due, kept, succeeded, failed, timedOut, cancelled, lost } = itemCodes;

/** Reads up to the first line that is incomplete or damaged. `items` are the pack's codes. */
export function parseReport(text: string, items: string): Report {
  const [head, ...lines] = text.split("\n").slice(0, -1).map(parseLine);
  const report = readHead(head, decodeCodes(items));
  let [out, err] = [0, 0];
  for (let at = 0; at < lines.length; at += 2) {
    const [item, end] = [report.get(lines[at] as number), lines[at + 1]];
    if (item === undefined) break;
    const attempt = (item.run?.attempt ?? 0) + 1;
    item.run = { attempt, durationUs: 0, stdout: [out, Infinity], stderr: [err, Infinity] };
    if (!isEndLine(end)) break;
    const [code, durationUs, outBytes, errBytes, details] = end;
    const logs = { stdout: [out, out + outBytes], stderr: [err, err + errBytes] } as const;
    item.run = { ...details, code, attempt, durationUs, ...logs };
    [out, err] = [out + outBytes, err + errBytes];
  }
  return report;
}

function parseLine(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    return undefined;
  }
}

function readHead(head: unknown, codes: string): Map<number, ReportedItem> {
  const offsets = codes.split("").flatMap((code, offset) => (code === kept ? [] : offset));
  const report = new Map<number, ReportedItem>();
  if (!Array.isArray(head)) return report;
  for (const [place, offset] of offsets.entries()) {
    const [index, text = String(index), row]: unknown[] = [head[place]].flat();
    if (!Number.isSafeInteger(index) || typeof text !== "string") return new Map();
    report.set(offset, {
      index: Number(index),
      text,
      ...(isTable(row) && { row: row as Environment }),
    });
  }
  return report;
}

function isEndLine(line: unknown): line is EndLine {
  if (!Array.isArray(line) || ![succeeded, failed, timedOut, cancelled].includes(line[0]))
    return false;
  const { exitCode = 0, signal = "", reason = "", cause = "", result, cuts } = line[4] ?? {};
  return (
    [line[1], line[2], line[3], exitCode].every(isCount) &&
    [signal, reason, cause, ...Object.values(result ?? {})].every(
      (one) => typeof one === "string",
    ) &&
    (cuts === undefined ||
      (isTable(cuts) && fits(cuts["stdout"], line[2]) && fits(cuts["stderr"], line[3])))
  );
}

function isCount(value: unknown): boolean {
  return Number.isSafeInteger(value) && Number(value) >= 0;
}

/** Whether `cut` is absent, or is possible in a range of this size. */
function fits(cut: unknown, sizeBytes: number): boolean {
  if (cut === undefined) return true;
  if (!Array.isArray(cut) || cut.length !== 3 || !cut.every(isCount)) return false;
  const [from, to, lineBytes] = cut;
  return from < to && from + lineBytes <= sizeBytes;
}

const failuresNamedMax = 3;
const reasonCharactersMax = 200;

/**
 * The outcome of a pack whose runner has ended with `exit`. An item stays `due` only beside one
 * that failed, so that an array never succeeds without it.
 */
export function packOutcome(items: string, report: Report, exit: Outcome): Outcome {
  const cutShort = exit.kind === "stopped" ? cancelled : exit.kind === "lost" ? lost : failed;
  let codes = decodeCodes(items).replaceAll(/\./g, (_, offset: number) => {
    const { code = cancelled } = report.get(offset)?.run ?? { code: due };
    if (code !== cancelled) return code;
    return exit.kind === "timedout" ? timedOut : cutShort;
  });
  if (cutShort !== failed || countCodes(codes, ...failureCodes) === 0)
    codes = codes.replaceAll(due, cutShort);
  const runs = [...report.values()].flatMap(({ run }) => (run?.code ? run : []));
  const itemUs = Math.ceil(runs.reduce((sum, run) => sum + run.durationUs / runs.length, 0));
  const pack = { items: encodeCodes(codes), ...(itemUs > 0 && { itemUs }) };
  if (codes.includes(cancelled) || codes.includes(lost)) return { ...exit, pack };
  const isFailed = countCodes(codes, ...failureCodes) > 0;
  const reasons = [...(isFailed ? [whyFailed(codes, report, exit)] : []), ...warnings(report)];
  const reason = reasons.join("; ");
  const own = {
    at: exit.at,
    ...(exit.usage && { usage: exit.usage }),
    ...(reason && { reason }),
    pack,
  };
  if (!isFailed) return { kind: "success", exitCode: 0, ...own };
  const causes = [outcomeCause(exit), ...runs.map((run) => run.cause)];
  const cause = causes.includes("out-of-memory") ? "out-of-memory" : "members-failed";
  return { kind: "error", cause, ...own };
}

/** Each warning of the items that succeeded, with the first item that has it. */
function warnings(report: Report): readonly string[] {
  const indexes = new Map<string, number[]>();
  for (const { index, run } of report.values()) {
    if (run?.code !== succeeded || run.reason === undefined) continue;
    indexes.set(endText(run), [...(indexes.get(endText(run)) ?? []), index]);
  }
  return [...indexes].slice(0, failuresNamedMax).map(([text, [first, ...more]]) => {
    return `#${first}${more.length > 0 ? ` and ${more.length} more` : ""}: ${text}`;
  });
}

function whyFailed(codes: string, report: Report, exit: Outcome): string {
  const count = countCodes(codes, ...failureCodes);
  const named = [...report]
    .filter(([offset]) => failureCodes.includes(codes.charAt(offset)))
    .slice(0, failuresNamedMax)
    .map(([, { index, run }]) => `#${index} (${endText(run?.code ? run : exit)})`);
  const more = count > named.length ? ` and ${count - named.length} more` : "";
  const list =
    named.length > 0 ? named.join(", ") + more : `its runner left no report (${endText(exit)})`;
  // The runner has no other timeout.
  const limit = exit.kind === "timedout" ? "the pack reached its timeout_max, and " : "";
  return `${limit}${count} of ${codes.length - countCodes(codes, kept)} items failed: ${list}`;
}

function endText({ code, reason, signal, exitCode = 0 }: Partial<ItemRun>): string {
  if (code === timedOut && reason === undefined) return "timed out";
  const text = reason ?? (signal ? `signal ${signal}` : `exit ${exitCode}`);
  return text.slice(0, reasonCharactersMax);
}
