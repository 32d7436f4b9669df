// Searching one log file, and passing the findings between nodes as lines of JSON.

import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { findPlaces, type LogPlaces } from "../../core/log/places.ts";
import {
  type LogFinding,
  type LogFindings,
  type LogPart,
  searchLog,
} from "../../core/log/search.ts";
import type { LogSearch } from "../../core/peer/bulk.ts";
import { type LogFiles, spanFiles } from "./log-span.ts";

export type FileFindings = LogFindings<LogFinding | LogPlaces>;

export function searchFile(files: LogFiles, search: LogSearch): FileFindings {
  const { stream, text, around, span } = search;
  const parts = partsOf(span ? spanFiles(files, search, async () => span) : files, search);
  return around === undefined
    ? searchLog(parts, stream, text)
    : findPlaces(parts, stream, text, around);
}

/** Stops at the size that the log had at first, so that a busy task cannot prolong the search. */
async function* partsOf(
  files: LogFiles,
  { id, stream, attempt }: LogSearch,
): AsyncGenerator<LogPart> {
  const size = await files.logSize(id, stream, attempt);
  for (let offset = 0; offset < size;) {
    const bytes = await files.readLog(id, stream, offset, limits.logChunkBytes, attempt);
    offset += bytes.length;
    if (bytes.length > 0) {
      yield { kind: "bytes", bytes };
      continue;
    }
    const { to = 0, isTailOnly } = (await files.logHole(id, stream, attempt)) ?? {};
    if (to <= offset)
      throw new BlanketError("FILE_UNKNOWN", `the log of ${id} was removed during the search.`);
    yield { kind: "cut", stream, sizeBytes: to - offset, ...(isTailOnly && { isTailOnly }) };
    offset = to;
  }
}

/** Empty batches are sent too, so that a long search does not look like a dead node. */
export async function* encodeFindings(findings: FileFindings): AsyncGenerator<Uint8Array> {
  const encoder = new TextEncoder();
  for await (const batch of findings) yield encoder.encode(`${JSON.stringify(batch)}\n`);
}

export async function* decodeFindings(chunks: AsyncIterable<Uint8Array>): FileFindings {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const chunk of chunks) {
    const lines = decoder.decode(chunk, { stream: true }).split("\n");
    lines[0] = rest + (lines[0] ?? "");
    rest = lines.pop() ?? "";
    for (const line of lines) yield JSON.parse(line) as readonly (LogFinding | LogPlaces)[];
  }
}
