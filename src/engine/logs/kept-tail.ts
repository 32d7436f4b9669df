import { BlanketError } from "../../core/errors.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { logName, logStreams } from "../../core/log/live.ts";
import { formatLogOrder, logOrderName } from "../../core/log/order.ts";
import { holeBefore, type LogTail, type StreamTail } from "../../core/log/tail.ts";
import { tailHoldersOf } from "../../core/record/holder.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { finishedAt } from "../../core/task/leaves-at.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { ResultFile } from "../../ports/files.ts";
import type { ResultFiles } from "../files/remote-files.ts";
import { createResultFiles, holdersAway, type ResultFilesDeps } from "../files/result-files.ts";
import { callNode } from "../membership/call-node.ts";
import { readLogOrder } from "./order.ts";
import { logTail } from "./tail.ts";

/**
 * Like `createResultFiles`, but only for logs. If no reachable node has the whole log, it reads the
 * tail that another node keeps, and calls `onTailOnly` if that is less than the whole log.
 */
export function createLogFiles(
  deps: ResultFilesDeps,
  onTailOnly?: () => void,
): Required<ResultFiles> {
  return createResultFiles(deps, async (record, attempt, error) => {
    const tail = await findTail(deps, record, attempt, error);
    if (logStreams.some((stream) => holeBefore(tail[stream]) !== undefined)) onTailOnly?.();
    return tailFiles(tail, finishedAt(record));
  });
}

/**
 * The end of an attempt's log as text, from whichever node has it: at most
 * `limits.logKeptTailBytes` of each stream. A `[cut: …]` line shows that more came before.
 * @throws NODE_AWAY, FILES_GONE
 */
export async function readLogEnd(
  deps: ResultFilesDeps,
  id: TaskId,
  attempt: number,
  bytesMax: number,
  source: ResultFiles = createLogFiles(deps),
): Promise<string> {
  const files = tailFiles(await takeTail(source, id, attempt, bytesMax), 0);
  return logTail({ files }, { id, streams: logStreams, lines: limits.logTailLinesMax, attempt });
}

export async function takeTail(
  files: ResultFiles,
  id: TaskId,
  attempt: number,
  bytesMax: number = limits.logKeptTailBytes,
): Promise<LogTail> {
  async function tailOf(stream: LogStream): Promise<StreamTail> {
    const start = Math.max(0, (await files.logSize(id, stream, attempt)) - bytesMax);
    const bytes = await files.readLog(id, stream, start, bytesMax, attempt);
    return { sizeBytes: start + bytes.length, bytes };
  }
  const [stdout, stderr] = [await tailOf("stdout"), await tailOf("stderr")];
  const order =
    stdout.sizeBytes > 0 && stderr.sizeBytes > 0 ? await readLogOrder(files, id, attempt) : [];
  return { attempt, stdout, stderr, order: order.slice(-limits.logKeptOrderMax) };
}

/** @throws `error` if no node has the tail, and NODE_AWAY if only unreachable nodes do */
async function findTail(
  deps: ResultFilesDeps,
  record: TaskRecord,
  attempt: number,
  error: BlanketError,
): Promise<LogTail> {
  const { ports, members, options } = deps;
  const local = await ports.files.readTail(record.id);
  if (local?.attempt === attempt) return local;
  const away: NodeId[] = [];
  for (const node of tailHoldersOf(record, attempt)) {
    if (node === options.nodeId || members.isRetired(node)) continue;
    const response = await askForTail(deps, node, record.id);
    if (response?.tail?.attempt === attempt) return response.tail;
    if (response === undefined) away.push(node);
  }
  throw error.code === "FILES_GONE" && away.length > 0 ? holdersAway(deps, away) : error;
}

function askForTail(deps: ResultFilesDeps, node: NodeId, id: TaskId) {
  return callNode(deps, node, { kind: "tail", id }, "tail").catch((error: unknown) => {
    if (error instanceof BlanketError) return undefined;
    throw error;
  });
}

function bytesFrom({ sizeBytes, bytes }: StreamTail, offset: number): Uint8Array {
  const start = offset - (sizeBytes - bytes.length);
  return start < 0 ? new Uint8Array() : bytes.subarray(start);
}

/** Presents a tail as log files with a hole at the start, so that all offsets stay the same. */
function tailFiles(tail: LogTail, modifiedAt: number): ResultFiles {
  function fileOf(part: StreamTail): ResultFile {
    async function* read(start = 0): AsyncGenerator<Uint8Array> {
      yield bytesFrom(part, start);
    }
    return { kind: "file", sizeBytes: part.sizeBytes, modifiedAt, read };
  }
  const order = new TextEncoder().encode(formatLogOrder(tail.order));
  const byName = new Map([
    ...logStreams.map((stream) => [logName(stream), fileOf(tail[stream])] as const),
    [logOrderName, fileOf({ sizeBytes: order.length, bytes: order })],
  ]);
  return {
    logSize: async (_id, stream) => tail[stream].sizeBytes,
    readLog: async (_id, stream, offset, bytesMax) =>
      bytesFrom(tail[stream], offset).subarray(0, bytesMax),
    logHole: async (_id, stream) => holeBefore(tail[stream]),
    open: async (_id, path) => byName.get(path),
    pack: async () => undefined,
    tarBytes: async () => undefined,
  };
}
