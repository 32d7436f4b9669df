// @see docs/performance.md#placement
import { BlanketError } from "../../../src/core/errors.ts";
import { readTable } from "../../../src/core/group/item-table.ts";
import { decodeItemText } from "../../../src/core/group/item-text.ts";
import { BadInput } from "../figure.ts";
import type { Job, Shape } from "./jobs.ts";

const required = ["submitted_s", "runs_s", "gpus"];
const known = new Set([...required, "nodes", "preemptible", "owner", "timeout_s"]);

const truthValues = new Map([
  ["true", true],
  ["false", false],
  ["", false],
]);

/** Unix time in seconds is below this, and in milliseconds above it. */
const secondsMax = 1e11;

export interface TraceFile {
  readonly jobs: readonly Job[];
  readonly ignoredColumns: readonly string[];
}

/** Reads `5x8`. @throws BadInput */
export function readShape(text: string): Shape {
  const [, nodes, gpus] = /^([1-9]\d{0,2})x([1-9]\d?)$/.exec(text) ?? [];
  if (nodes !== undefined) return { nodes: Number(nodes), gpusPerNode: Number(gpus) };
  throw new BadInput(`--cluster must be NODESxGPUS, from 1x1 to 999x99, not "${text}".`);
}

/** @throws BadInput */
export function readTrace(bytes: Uint8Array, file: string, shape: Shape): TraceFile {
  const table = tableOf(bytes, file);
  const columns = table.headings.map(({ name }) => name.toLowerCase());
  const missing = required.filter((name) => !columns.includes(name));
  if (missing.length > 0) {
    const advice = `its first row must name ${required.join(", ")}`;
    throw new BadInput(`${file} has no column ${missing.join(" or ")}: ${advice}.`);
  }
  const repeated = columns.find((name, index) => columns.indexOf(name) < index);
  if (repeated) throw new BadInput(`${file} has two columns ${repeated}: remove one.`);
  if (table.count === 0) throw new BadInput(`${file} has no jobs below its header.`);
  const jobs = Array.from({ length: table.count }, (_, index) => {
    const entries = Object.entries(table.at(index).variables ?? {});
    const cells = new Map(entries.map(([name, cell]) => [name.toLowerCase(), cell.trim()]));
    return readJob(cells, `job ${index + 1} of ${file}`, shape);
  });
  return { jobs, ignoredColumns: columns.filter((name) => !known.has(name)) };
}

function tableOf(bytes: Uint8Array, file: string) {
  try {
    return readTable(decodeItemText(bytes, file));
  } catch (error) {
    throw error instanceof BlanketError ? new BadInput(error.message) : error;
  }
}

function readJob(cells: ReadonlyMap<string, string>, where: string, shape: Shape): Job {
  function invalid(column: string, advice: string): BadInput {
    return new BadInput(
      `${where} has ${JSON.stringify(cells.get(column))} in ${column}: ${advice}.`,
    );
  }
  function numberIn(column: string): number {
    const cell = cells.get(column) ?? "";
    if (/^\d+(?:\.\d+)?(?:e[+-]?\d+)?$/i.test(cell)) return Number(cell);
    throw invalid(column, "write a number such as 1200 or 1.5, without a sign, unit or separator");
  }
  function millisecondsIn(column: string): number {
    const seconds = numberIn(column);
    if (seconds > secondsMax) throw invalid(column, "that is too large for a time in seconds");
    if (/^[1-9]\d{0,2}\.\d{3}$/.test(cells.get(column) ?? "")) {
      throw invalid(column, "the point may separate thousands, so remove it or round the value");
    }
    return Math.round(1_000 * seconds);
  }
  function countIn(column: string, most: number, whose: string): number {
    const count = numberIn(column);
    if (!Number.isInteger(count) || count < 1)
      throw invalid(column, "write a whole number from 1 on");
    if (count <= most) return count;
    throw invalid(column, `${whose} has only ${most}, so pass a larger --cluster`);
  }
  const submittedMs = millisecondsIn("submitted_s");
  const runMs = millisecondsIn("runs_s");
  const gpus = countIn("gpus", shape.gpusPerNode, "a node");
  const nodes = cells.get("nodes") ? countIn("nodes", shape.nodes, "the cluster") : 1;
  const isPreemptible = truthValues.get(cells.get("preemptible")?.toLowerCase() ?? "");
  if (isPreemptible === undefined) throw invalid("preemptible", "write true or false");
  const timeoutMs = cells.get("timeout_s") ? millisecondsIn("timeout_s") : Infinity;
  if (timeoutMs < runMs) throw invalid("timeout_s", "write at least runs_s, or leave it empty");
  const owner = cells.get("owner") ?? "";
  return { submittedMs, runMs, gpus, nodes, isPreemptible, timeoutMs, owner };
}
