// Every reader of a log goes through here, so that none gets the zeros of a hole or a task's token.

import type { Omission, Omissions } from "../../archive/omissions.ts";
import { joinChunks } from "../../core/bytes.ts";
import { BlanketError } from "../../core/errors.ts";
import { logName, streamOfLog } from "../../core/log/live.ts";
import { logLossText, lossOfHole } from "../../core/log/loss.ts";
import { logRest } from "../../core/log/rest.ts";
import { tokenBytesMax } from "../../core/log/task-token.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { ResultFile } from "../../ports/files.ts";
import { readHole, restoreHole } from "./log-holes.ts";
import { maskTokens } from "./log-tokens.ts";
import { logPlaces, readPart } from "./logs.ts";

/** Empty at the end of the log and inside its hole. */
export async function readLog(
  directory: string,
  stream: LogStream,
  offset: number,
  bytesMax: number,
): Promise<Uint8Array> {
  const behind = Math.min(offset, tokenBytesMax);
  const bytes = await readPart(logPlaces(directory, stream), offset - behind, behind + bytesMax);
  return untilHole(directory, stream, offset, maskTokens(bytes).subarray(behind));
}

/** Call it after reading `bytes`, because the hole may have been punched during the read. */
function untilHole(directory: string, stream: LogStream, offset: number, bytes: Uint8Array) {
  // A hole reads as zeros, and most logs have none.
  const hole = bytes.includes(0) ? readHole(directory, stream) : undefined;
  if (hole === undefined || offset >= hole.to) return bytes;
  return bytes.subarray(0, Math.max(0, hole.from - offset));
}

/** Keeps the offsets of the file. Reading on into its hole throws FILE_UNKNOWN. */
export function guardedLog(directory: string, stream: LogStream, file: ResultFile): ResultFile {
  return { ...file, read: (start = 0) => readGuarded(directory, stream, file, start) };
}

async function* readGuarded(
  directory: string,
  stream: LogStream,
  file: ResultFile,
  start: number,
): AsyncGenerator<Uint8Array> {
  let offset = Math.max(0, start - tokenBytesMax);
  let behind: Uint8Array = new Uint8Array();
  for await (const chunk of file.read(offset)) {
    const window = maskTokens(joinChunks([behind, chunk]));
    const skipped = Math.max(0, start - offset);
    const wanted = window.subarray(behind.length + skipped);
    const whole = untilHole(directory, stream, offset + skipped, wanted);
    behind = window.slice(-tokenBytesMax);
    offset += chunk.length;
    if (whole.length > 0) yield whole;
    if (whole.length < wanted.length) throw cutMeanwhile(stream);
  }
}

function cutMeanwhile(stream: LogStream): BlanketError {
  const path = logName(stream);
  const sentence = `${path} was cut while it was being read; request it again.`;
  return new BlanketError("FILE_UNKNOWN", sentence, { path });
}

/** A file as a tarball has it. In a log, one line replaces the hole, and `omit` is told of that. */
export function packedFile(
  directory: string,
  path: string,
  file: ResultFile,
  omit: (omission: Omission) => void,
): ResultFile {
  const stream = streamOfLog(path);
  if (stream === undefined || file.sizeBytes === 0) return file;
  const log = guardedLog(directory, stream, file);
  const hole = readHole(directory, stream);
  if (hole === undefined || hole.to > file.sizeBytes) return log;
  omit({ path, reason: logLossText(lossOfHole(stream, hole)), isLoss: true, cut: hole });
  return logRest(log, 0, hole);
}

/** Undoes `packedFile` in an unpacked directory, and returns the other omissions. */
export async function restoreHoles(
  directory: string,
  omissions: Omissions | undefined,
): Promise<Omissions | undefined> {
  if (omissions === undefined) return undefined;
  const named: Omission[] = [];
  for (const omission of omissions.named) {
    const stream = streamOfLog(omission.path);
    if (stream && omission.cut) await restoreHole(directory, stream, omission.cut);
    else named.push(omission);
  }
  const cuts = omissions.named.length - named.length;
  const count = omissions.count - cuts;
  return count === 0 ? undefined : { ...omissions, count, lost: omissions.lost - cuts, named };
}
