import type { OutputItem } from "../../client/log.ts";
import type { LogChoice } from "../../contract/rest/log-position.ts";
import { say } from "../terminal/terminal.ts";

/**
 * Writes a task's output unchanged, and reports cuts on stderr. Resolves once it is written,
 * because both streams may share one pipe and must stay in order.
 */
export async function printOutput(item: OutputItem, choice: LogChoice): Promise<void> {
  if (item.kind === "end") return;
  if (item.kind === "cut") {
    const missing = `blanket: ${item.sizeBytes} bytes of ${item.stream} are missing here`;
    return say(
      item.isTailOnly
        ? `${missing}, because only the end of the log is available.`
        : `\n${missing}, because the log exceeded the node's log_bytes_max.`,
    );
  }
  // If only stderr was requested, it is the command's data and goes to stdout.
  const target = process[choice === "both" ? item.stream : "stdout"];
  await new Promise((resolve) => {
    target.write(item.bytes, resolve);
  });
}
