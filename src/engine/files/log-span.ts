// An item's part of one of its pack's logs, read as if it were a log of its own.

import type { TaskId } from "../../core/ids.ts";
import { itemHole } from "../../core/older-data/pack-log-hole.ts";
import type { LogSpan } from "../../core/peer/bulk.ts";
import type { ByteRange, LogStream } from "../../core/task/results.ts";
import type { Files } from "../../ports/files.ts";

export type LogFiles = Pick<Files, "logSize" | "readLog" | "logHole">;

/** The offset in the item's log that is nearest to one in the pack's. */
export function inItem({ range: [start, end], cut }: LogSpan, offset: number): number {
  const own = Math.max(0, Math.min(offset, end) - start);
  if (cut === undefined) return own;
  const [from, to, lineBytes] = cut;
  return own <= from ? own : to + Math.max(0, own - from - lineBytes);
}

/** The bytes of the pack's log from an offset in the item's, up to its cut or its end. */
export function inPack({ range: [start, end], cut }: LogSpan, offset: number): ByteRange {
  if (cut === undefined) return [start + offset, end];
  const [from, to, lineBytes] = cut;
  if (offset < to) return [start + offset, Math.min(end, start + from)];
  return [start + from + lineBytes + offset - to, end];
}

/** `spanOf` gets the attempt that the reader asks for. `pack.attempt` defaults to the newest. */
export function spanFiles(
  files: LogFiles,
  pack: { readonly id: TaskId; readonly attempt?: number },
  spanOf: (stream: LogStream, attempt?: number) => Promise<LogSpan>,
): LogFiles {
  return {
    logSize: async (_id, stream, attempt) => inItem(await spanOf(stream, attempt), Infinity),
    async readLog(_id, stream, offset, bytesMax, attempt) {
      const [from, to] = inPack(await spanOf(stream, attempt), offset);
      if (from >= to) return new Uint8Array();
      return files.readLog(pack.id, stream, from, Math.min(bytesMax, to - from), pack.attempt);
    },
    async logHole(_id, stream, attempt) {
      const span = await spanOf(stream, attempt);
      const own = span.cut && { from: span.cut[0], to: span.cut[1] };
      const ofPack = await files.logHole(pack.id, stream, pack.attempt);
      return itemHole(own, ofPack, (offset) => inItem(span, offset));
    },
  };
}
