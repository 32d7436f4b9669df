import type { LogItem, OutputItem } from "../../client/log.ts";
import type { LogChoice } from "../../contract/rest/log-position.ts";
import { limits } from "../../core/limits.ts";
import { shortId } from "../present/short-id.ts";
import { print, say } from "../terminal/terminal.ts";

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

/** Prints once, although each stream is a request of its own. */
export function tailOnlyNotice(id: string): () => void {
  let isSaid = false;
  return () => {
    if (isSaid) return;
    isSaid = true;
    say(
      `blanket: this is only the end of the log (the last ${limits.logKeptTailBytes / 1_024} KiB of each stream), because no reachable node has all of it; \`blanket show ${shortId(id)}\` lists the copies.`,
    );
  };
}

/** `fields` are added to each line. */
export async function printJsonLines(
  items: AsyncIterable<LogItem>,
  fields: object = {},
): Promise<void> {
  for await (const item of items) {
    if (item.kind === "end") return;
    // Server-sent events deliver a CR as LF. A log line never contains LF, so convert it back.
    const text = item.text.replaceAll("\n", "\r");
    await print(`${JSON.stringify({ stream: item.stream, text, ...fields })}\n`);
  }
}
