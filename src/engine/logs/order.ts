import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { logOrderName, parseLogOrder, type LogOrder } from "../../core/log/order.ts";
import type { ResultFile } from "../../ports/files.ts";
import type { ResultFiles } from "../files/remote-files.ts";
import { decodeText } from "./lines.ts";

/** The end of the order file, which usually has all entries that a follower lacks. */
const recentBytes = 2 * 1024;

/**
 * Reads the order file as an ordinary result file, which nodes of every version can serve. Entries
 * before the offset `stdoutFrom` may be left out.
 */
export async function readLogOrder(
  files: ResultFiles,
  id: TaskId,
  attempt: number | undefined,
  stdoutFrom = 0,
): Promise<LogOrder> {
  const file = await files.open(id, logOrderName, attempt);
  if (file?.kind !== "file" || file.sizeBytes > limits.logOrderBytesMax) return [];
  if (stdoutFrom > 0 && file.sizeBytes > recentBytes) {
    const end = await textOf(file, file.sizeBytes - recentBytes);
    const recent = parseLogOrder(end.slice(end.indexOf("\n") + 1));
    if ((recent[0]?.stdout ?? Infinity) <= stdoutFrom) return recent;
  }
  return parseLogOrder(await textOf(file, 0));
}

async function textOf(file: ResultFile, start: number): Promise<string> {
  let text = "";
  try {
    for await (const chunk of file.read(start)) text += decodeText(chunk);
  } catch (error) {
    // The file may be compacted while it is read. The log is still readable without it.
    if (!(error instanceof BlanketError)) throw error;
  }
  return text;
}
