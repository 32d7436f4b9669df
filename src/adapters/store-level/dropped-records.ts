import { appendFile, readFile, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";

import { undefinedIf } from "../../core/errors.ts";
import { openFailure } from "./failure.ts";

/** LevelDB's own; it begins a new one with each opening. */
const levelLog = "LOG";

/** Ours, beside it: what the database itself does not say yet. LevelDB leaves such names alone. */
const keptLog = "LOG.dropped";

const stopped = "writes stopped";

/**
 * What LevelDB's own log says of synced records that it dropped when the database was opened: one
 * line each, empty where it dropped none.
 *
 * LevelDB goes on without a damaged part of its write-ahead log and tells only there. The end of a
 * write-ahead log that was cut off by a power cut prints nothing: that part was never promised to
 * anybody. A flipped byte that makes the very last record look longer than the file is taken for
 * such an end, too; nothing tells the two apart.
 */
export async function readDroppedRecords(directory: string): Promise<readonly string[]> {
  const lines = await linesOf(join(directory, levelLog));
  return lines.filter((line) => /dropping \d+ bytes;.*Corruption/.test(line));
}

/**
 * What earlier openings and writes told of lost records, and the database does not say yet. To be
 * called before each opening, which ends LevelDB's log.
 */
export async function keepDroppedRecords(directory: string): Promise<readonly string[]> {
  const kept = await linesOf(join(directory, keptLog));
  const dropped = await readDroppedRecords(directory);
  if (dropped.length > 0) {
    // Where this fails LevelDB can't begin a new log either.
    await rename(join(directory, levelLog), join(directory, keptLog)).catch(() => undefined);
  }
  return [...kept, ...dropped];
}

/** To be called once the database itself says that records were lost. */
export async function forgetDroppedRecords(directory: string): Promise<void> {
  for (const name of [keptLog, levelLog]) await rm(join(directory, name), { force: true });
}

/**
 * A compaction has met a block that LevelDB can't read: it refuses all writes from then on, and
 * does so again after each opening. Where this can't be noted the next write to fail will do so.
 */
export async function noteStoppedWrites(directory: string, error: unknown): Promise<void> {
  const line = `${stopped}: ${String(error)}\n`;
  await appendFile(join(directory, keptLog), line).catch(() => undefined);
}

export function hasStoppedWrites(dropped: readonly string[]): boolean {
  return dropped.some((line) => line.startsWith(stopped));
}

async function linesOf(path: string): Promise<readonly string[]> {
  try {
    const text = await readFile(path, "utf8").catch(undefinedIf("ENOENT", "ENOTDIR"));
    return text?.split("\n").filter((line) => line !== "") ?? [];
  } catch (error) {
    throw openFailure(dirname(path), error);
  }
}
