import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { logOrderName, parseLogOrder, type LogOrder } from "../../core/log/order.ts";
import type { ResultFiles } from "../files/remote-files.ts";
import { decodeText } from "./lines.ts";

/** Reads the order file as an ordinary result file, which nodes of every version can serve. */
export async function readLogOrder(
  files: ResultFiles,
  id: TaskId,
  attempt: number | undefined,
): Promise<LogOrder> {
  const file = await files.open(id, logOrderName, attempt);
  if (file?.kind !== "file" || file.sizeBytes > limits.logOrderBytesMax) return [];
  let text = "";
  try {
    for await (const chunk of file.read()) text += decodeText(chunk);
  } catch (error) {
    // The file may be compacted while it is read. The log is still readable without it.
    if (!(error instanceof BlanketError)) throw error;
  }
  return parseLogOrder(text);
}
