// One item of a pack as the files of a task, so that the readers of logs and results need not know.

import type { TaskId } from "../../core/ids.ts";
import { logName, logStreams, streamOfLog } from "../../core/log/live.ts";
import { formatLogOrder, type LogOrder, logOrderName } from "../../core/log/order.ts";
import { readRange } from "../../core/log/rest.ts";
import type { ItemRun } from "../../core/pack/report.ts";
import type { LogSpan } from "../../core/peer/bulk.ts";
import type { ItemPart, LogStream } from "../../core/task/results.ts";
import type { ResultFile, ResultNode } from "../../ports/files.ts";
import { inItem, inPack, spanFiles } from "../files/log-span.ts";
import type { ResultFiles } from "../files/remote-files.ts";
import { searchFile } from "../files/search-log.ts";

export interface ItemPlace {
  /** The id, files and log order of the pack. */
  readonly id: TaskId;
  readonly files: ResultFiles;
  order(): Promise<LogOrder>;
  readonly index: number;
  /** An attempt of the item, by default its last. Undefined if it has not started. */
  run(attempt?: number): ItemRun | undefined;
  /** A size of the pack's log that `run` accounts for. Later bytes may be the next item's. */
  knownSize(stream: LogStream): Promise<number>;
}

async function spanOf(place: ItemPlace, stream: LogStream, attempt?: number): Promise<LogSpan> {
  const size = await place.knownSize(stream);
  const run = place.run(attempt);
  const [from, to] = run?.[stream] ?? [0, 0];
  const cut = run?.cuts?.[stream];
  return { range: [from, Math.max(from, Math.min(to, size))], ...(cut && { cut }) };
}

/** Attempts are those of the item, within the last attempt of its pack. */
export function itemFiles(place: ItemPlace): Required<ResultFiles> {
  const { id, files } = place;
  const logs = spanFiles(files, { id }, (stream, attempt) => spanOf(place, stream, attempt));
  return {
    ...logs,
    async searchLog({ attempt, ...search }) {
      const inSpan = { ...search, id, span: await spanOf(place, search.stream, attempt) };
      return files.searchLog?.(inSpan) ?? searchFile(files, inSpan);
    },
    open: (_id, path, attempt) => open(place, path, attempt),
    async pack(_id, attempt, part) {
      const item = await partOf(place, attempt);
      return item && files.pack(id, undefined, { ...part, item });
    },
    async tarBytes(_id, attempt, part) {
      const item = await partOf(place, attempt);
      return item && files.tarBytes(id, undefined, { ...part, item });
    },
  };
}

/** Only the last attempt has a directory. */
function hasDirectory(place: ItemPlace, attempt: number | undefined): boolean {
  const last = place.run()?.attempt;
  return last !== undefined && last === (attempt ?? last);
}

async function partOf(place: ItemPlace, attempt?: number): Promise<ItemPart | undefined> {
  if (!hasDirectory(place, attempt)) return undefined;
  const stdout = (await spanOf(place, "stdout")).range;
  const stderr = (await spanOf(place, "stderr")).range;
  return { index: place.index, stdout, stderr };
}

async function open(place: ItemPlace, path: string, attempt?: number) {
  if (place.run(attempt) === undefined) return undefined;
  const stream = streamOfLog(path);
  if (stream !== undefined) return openLog(place, stream, attempt);
  if (path === logOrderName) return openOrder(place, attempt);
  if (!hasDirectory(place, attempt)) return undefined;
  return path === "" ? list(place) : place.files.open(place.id, `${place.index}/${path}`);
}

/** An item that leaves no files has no directory, but it still has logs. */
async function list(place: ItemPlace): Promise<ResultNode> {
  const found = await place.files.open(place.id, String(place.index));
  const listing = found?.kind === "directory" ? found : undefined;
  const byName = new Map(listing?.entries.map((entry) => [entry.name, entry]));
  for (const stream of logStreams) {
    const name = logName(stream);
    const { sizeBytes = 0, modifiedAt = 0 } = (await openLog(place, stream)) ?? {};
    byName.set(name, { name, kind: "file", sizeBytes, modifiedAt });
  }
  const entries = [...byName.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1));
  return { ...listing, kind: "directory", entries };
}

/** A read stops at the hole, so its reader must skip that, as `logRest` does. */
async function openLog(place: ItemPlace, stream: LogStream, attempt?: number) {
  const span = await spanOf(place, stream, attempt);
  const file = await place.files.open(place.id, logName(stream));
  if (file?.kind !== "file") return undefined;
  return {
    ...file,
    sizeBytes: inItem(span, Infinity),
    read: (start = 0) => readRange(file, inPack(span, start)),
  } satisfies ResultFile;
}

async function openOrder(place: ItemPlace, attempt?: number): Promise<ResultFile> {
  const out = await spanOf(place, "stdout", attempt);
  const err = await spanOf(place, "stderr", attempt);
  const order = (await place.order())
    .filter(({ stdout, stderr }) => stderr > err.range[0] && stdout < out.range[1])
    .map(({ stdout, stderr }) => ({ stdout: inItem(out, stdout), stderr: inItem(err, stderr) }));
  const bytes = new TextEncoder().encode(formatLogOrder(order));
  async function* read(start = 0): AsyncGenerator<Uint8Array> {
    yield bytes.subarray(start);
  }
  return { kind: "file", sizeBytes: bytes.length, modifiedAt: 0, read };
}
