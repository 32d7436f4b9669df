// A 0.3.0 node does not serve items, so the client reads the pack's report and cuts its log.

import { text as readText } from "node:stream/consumers";

import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { itemState, itemView, packItem } from "../../core/pack/item-view.ts";
import { decodeCodes, itemCodes } from "../../core/pack/pack.ts";
import { type ItemRun, parseReport, reportName } from "../../core/pack/report.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { counted } from "../../present/count.ts";
import { orStoredOutputs } from "../files/stored-outputs.ts";
import type { OutputItem } from "../log.ts";
import { isAboutMember, type Leaf, type OutputSource, type Piece } from "./members.ts";

/**
 * The items of a pack in order, each as if it were a task, with the id of the pack that ran it. A
 * pack without a report stands for its items. With `isForOutputs`, the report that comes with its
 * stored outputs will do, which does not locate the items' logs.
 */
export async function cutPack(
  client: OutputSource,
  leaf: Leaf,
  isForOutputs = false,
): Promise<readonly Leaf[]> {
  const leaves: Leaf[] = [];
  let { task } = leaf;
  let wanted = Array.from({ length: task.pack?.size ?? 0 }, (_, offset) => offset);
  for (;;) {
    const codes = decodeCodes(task.pack?.items ?? "");
    const own = wanted.filter((offset) => codes[offset] !== itemCodes.kept);
    if (own.length > 0)
      leaves.push(...(await ownItems(client, { ...leaf, task }, own, isForOutputs)));
    wanted = wanted.filter((offset) => codes[offset] === itemCodes.kept);
    if (wanted.length === 0) break;
    task = await client.task(task.retryOf ?? "");
  }
  return leaves.toSorted((a, b) => (a.task.index ?? 0) - (b.task.index ?? 0));
}

async function ownItems(
  client: OutputSource,
  leaf: Leaf,
  offsets: readonly number[],
  isForOutputs: boolean,
): Promise<readonly Leaf[]> {
  const { task, path } = leaf;
  if (task.startedAt === null) return [leaf];
  const { items = "" } = task.pack ?? {};
  try {
    const report = await readReport(client, task, isForOutputs);
    // Its log says why the runner did not start.
    if (report.size === 0 && !items.includes(itemCodes.succeeded)) return [leaf];
    const codes = decodeCodes(items);
    let log: Promise<readonly OutputItem[]> | undefined;
    const readLog = () => (log ??= wholeLog(client, task.id));
    return offsets.map((offset) => {
      const item = report.get(offset);
      if (item === undefined) throw missingReport(task.id, offsets.length);
      return {
        ...leaf,
        task: itemView(task, packItem(task, item, itemState(task, codes.charAt(offset), item.run))),
        path: [...path.slice(0, -1), String(item.index)],
        async output() {
          if (item.run === undefined) return [];
          const whole = await readLog();
          // A running item may have ended since, and the log then continues with the next one.
          const latest = item.run.code ? item : (await readReport(client, task)).get(offset);
          return slice(whole, latest?.run ?? item.run);
        },
      };
    });
  } catch (error) {
    if (!isAboutMember(error)) throw error;
    return [{ ...leaf, output: () => Promise.reject(error) }];
  }
}

function missingReport(id: string, count: number): BlanketError {
  const items = counted(count, "item");
  const message = `the report of the pack ${id} is missing; cannot read its ${items}.`;
  return new BlanketError("FILES_GONE", message);
}

async function readReport(client: OutputSource, { id, pack }: TaskView, isForOutputs = false) {
  const ask = (outputs: boolean) => client.resultFile(id, reportName, undefined, outputs);
  const file = await orStoredOutputs(isForOutputs, ask).catch(undefinedIf("FILE_UNKNOWN"));
  return parseReport(file ? await readText(file) : "", pack?.items ?? "");
}

async function wholeLog(client: OutputSource, id: string): Promise<readonly OutputItem[]> {
  const log: OutputItem[] = [];
  for await (const piece of client.readOutput(id, { stream: "both", follow: false }))
    log.push(piece);
  return log;
}

/** The item's part of the pack's log. */
function slice(log: readonly OutputItem[], run: ItemRun): readonly Piece[] {
  const offsets: Record<LogStream, number> = { stdout: 0, stderr: 0 };
  const pieces: Piece[] = [];
  for (const piece of log) {
    if (piece.kind === "end") continue;
    const start = offsets[piece.stream];
    const size = piece.kind === "cut" ? piece.sizeBytes : piece.bytes.length;
    offsets[piece.stream] += size;
    const [first, last] = run[piece.stream];
    const [from, to] = [Math.max(0, first - start), Math.min(size, last - start)];
    if (from >= to) continue;
    if (piece.kind === "cut") pieces.push({ ...piece, sizeBytes: to - from });
    else pieces.push({ ...piece, bytes: piece.bytes.subarray(from, to) });
  }
  return pieces;
}
