import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { logOrderName, parseLogOrder, type LogOrder } from "../../core/log/order.ts";
import type { ResultFiles } from "../files/result-files.ts";
import { decodeText } from "./lines.ts";

/** The notes are read as any result is, which nodes of all versions give out. */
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
    // They may be thinned out just now, and the log can be read without.
    if (!(error instanceof BlanketError)) throw error;
  }
  return parseLogOrder(text);
}
