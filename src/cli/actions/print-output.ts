import { type LogItem, lossesOf, type OutputItem } from "../../client/log.ts";
import type { LogChoice } from "../../contract/rest/log-position.ts";
import { limits } from "../../core/limits.ts";
import { type LogLoss, logLossText } from "../../core/log/loss.ts";
import { holeLine } from "../../core/log/rest.ts";
import { shortId } from "../present/short-id.ts";
import { exitCode } from "../terminal/exit-codes.ts";
import { print, say } from "../terminal/terminal.ts";

/**
 * Writes a task's output unchanged, with a marker line in place of a cut. Resolves once it is
 * written, because both streams may share one pipe and must stay in order.
 */
export async function printOutput(item: OutputItem, choice: LogChoice): Promise<void> {
  if (item.kind !== "end") {
    // If only stderr was requested, it is the command's data and goes to stdout.
    const target = process[choice === "both" ? item.stream : "stdout"];
    const bytes =
      item.kind === "cut" ? holeLine({ ...item, from: 0, to: item.sizeBytes }) : item.bytes;
    await new Promise((resolve) => {
      target.write(bytes, resolve);
    });
  }
  reportLosses(lossesOf(item));
}

/** Names the output that is missing. The command goes on, and fails in the end. */
export function reportLosses(losses: readonly LogLoss[]): void {
  for (const loss of losses) say(`blanket: ${logLossText(loss)}.`);
  if (losses.length > 0) process.exitCode = exitCode("LOG_INCOMPLETE");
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
  items: AsyncIterable<LogItem> | Iterable<LogItem>,
  fields: object = {},
): Promise<void> {
  for await (const item of items) {
    reportLosses(lossesOf(item));
    if (item.kind === "end") return;
    // Server-sent events deliver a CR as LF. A log line never contains LF, so convert it back.
    const text = item.text.replaceAll("\n", "\r");
    await print(`${JSON.stringify({ stream: item.stream, text, loss: item.loss, ...fields })}\n`);
  }
}
