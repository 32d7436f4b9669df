import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { logName, logStreams } from "../../core/log/live.ts";
import type { LogOrder } from "../../core/log/order.ts";
import { readRange } from "../../core/log/rest.ts";
import type { LogPiece, PackItem } from "../../core/pack/item-view.ts";
import { type ItemRun, originalsName } from "../../core/pack/report.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { ItemsRequest } from "../../ports/control/logs.ts";
import { readWhole } from "../files/blob-text.ts";
import type { ResultFiles } from "../files/remote-files.ts";
import { cursorAt, logChanges } from "../logs/follow.ts";
import { readLogOrder } from "../logs/order.ts";
import { itemFiles, type ItemPlace } from "./item-files.ts";
import {
  ifUnreadable,
  itemAt,
  type ItemsDeps,
  partsOf,
  type ReadPack,
  readPack,
} from "./read-pack.ts";

type Log = readonly LogPiece[];

/** Empty if the task is not a pack. @throws NODE_SYNCING, NODE_AWAY, FILES_GONE */
export async function listItems(
  deps: ItemsDeps,
  record: TaskRecord,
  { logs: wantsLogs, types }: ItemsRequest = {},
): Promise<readonly PackItem[]> {
  const items: PackItem[] = [];
  const room = { bytes: limits.inlineLogsBytesMax };
  for (const part of await partsOf(deps, record, types)) {
    const pack = await readPack(deps, part);
    const hasInputs =
      pack.report.size > 0 &&
      (await pack.files.open(part.record.id, originalsName).catch(ifUnreadable)) !== undefined;
    const logs = wantsLogs ? await readLogs(pack, room).catch(ifUnreadable) : undefined;
    for (const offset of part.offsets) {
      const log = logs?.get(offset);
      items[offset] = { ...itemAt(pack, offset), hasInputs, ...(log && { log }) };
    }
  }
  return items;
}

function sizeOf({ stdout, stderr }: ItemRun): number {
  return stdout[1] - stdout[0] + stderr[1] - stderr[0];
}

/** The small logs of the items that have ended, by offset. They are read in the pack's order. */
async function readLogs(pack: ReadPack, room: { bytes: number }) {
  const logs = new Map<number, Log>();
  const runs = pack.offsets.flatMap((offset) => {
    const { run, index = 0 } = pack.report.get(offset) ?? {};
    return run ? { offset, index, run } : [];
  });
  runs.sort(({ run: a }, { run: b }) => a.stdout[0] - b.stdout[0] || a.stderr[0] - b.stderr[0]);
  let shared: Awaited<ReturnType<typeof buffered>> | undefined;
  for (const { offset, index, run } of runs) {
    const size = sizeOf(run);
    if (size === 0) logs.set(offset, []);
    else if (size <= Math.min(room.bytes, limits.inlineLogBytesMax)) {
      room.bytes -= size;
      shared ??= await buffered(pack.files, pack.record.id);
      // The pack's log may have been deleted, which only a request for the item's own reports.
      const [stdout, stderr] = [await shared.knownSize("stdout"), await shared.knownSize("stderr")];
      if (stdout >= run.stdout[1] && stderr >= run.stderr[1])
        logs.set(offset, await readLog({ ...shared, index, run: () => run }));
    }
  }
  return logs;
}

async function readLog(place: ItemPlace): Promise<Log> {
  const cursors = logStreams.map((stream) => cursorAt(stream, { stdout: 0, stderr: 0 }));
  const log: LogPiece[] = [];
  for await (const change of logChanges(itemFiles(place), place, cursors))
    if (change.kind !== "truncated") log.push(change);
  return log;
}

/** The pack's logs for many items in a row, because each read may be a request to another node. */
async function buffered(files: ResultFiles, id: TaskId): Promise<Omit<ItemPlace, "index" | "run">> {
  const logs = {
    stdout: await bufferedLog(files, id, "stdout"),
    stderr: await bufferedLog(files, id, "stderr"),
  };
  let order: Promise<LogOrder> | undefined;
  return {
    id,
    files: {
      ...files,
      readLog: (_id, stream, offset, bytesMax) => logs[stream].read(offset, bytesMax),
      logHole: async (_id, stream) => logs[stream].hole(),
    },
    order: () => (order ??= readLogOrder(files, id, undefined)),
    knownSize: async (stream) => logs[stream].sizeBytes,
  };
}

const windowBytes = 1024 * 1024;

async function bufferedLog(files: ResultFiles, id: TaskId, stream: LogStream) {
  const found = await files.open(id, logName(stream));
  const file = found?.kind === "file" ? found : undefined;
  let hole: Awaited<ReturnType<ResultFiles["logHole"]>>;
  let window: Uint8Array = new Uint8Array();
  let start = 0;
  return {
    sizeBytes: file?.sizeBytes ?? 0,
    hole: () => hole,
    async read(offset: number, bytesMax: number): Promise<Uint8Array> {
      if (file && (offset < start || offset >= start + window.length)) {
        hole = await files.logHole(id, stream);
        const end = hole && offset < hole.to ? Math.max(offset, hole.from) : Infinity;
        window = await readWhole(readRange(file, [offset, Math.min(end, offset + windowBytes)]));
        start = offset;
      }
      // A copy, so that a small log does not keep its window in memory.
      const from = offset - start;
      return new Uint8Array(window.subarray(from, from + bytesMax));
    },
  };
}
