import type { Client } from "../../client/client.ts";
import type { OutputItem } from "../../client/log.ts";
import { limits } from "../../core/limits.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { shortId } from "../present/short-id.ts";
import { taskDetail } from "../present/task-detail.ts";

const newline = 0x0a;
/** A longer line is split, so that output without newlines is not held back for ever. */
const lineBytesMax = 64 * 1024;

/** One line for each recent try of a gang that has had several. */
export async function tryLines(
  source: Pick<Client, "tasks">,
  { id, group }: TaskView,
): Promise<readonly string[]> {
  if (!group?.gang || group.gang.tries < 2) return [];
  const members = await source.tasks({ parent: id, reverseSort: true, limit: limits.listPage });
  const tries = Map.groupBy(members.toReversed(), (task) => task.defaultEnv["BLANKET_GANG_TRY"]);
  // The page may lack some ranks of its oldest try.
  const whole = [...tries].filter(([, ranks]) => ranks.length === group.total);
  return whole.map(([number, ranks]) => `try ${number}: ${describeTry(id, ranks)}`);
}

function describeTry(gang: string, ranks: readonly TaskView[]): string {
  // The gang stops the other ranks after the first failure.
  const [first] = ranks
    .filter(({ state }) => state === "HELD" || (isFinal(state) && state !== "SUCCESS"))
    .toSorted(
      (a, b) =>
        Number(a.state === "STOPPED") - Number(b.state === "STOPPED") ||
        (a.finishedAt ?? "").localeCompare(b.finishedAt ?? ""),
    );
  if (first === undefined) {
    const isOver = ranks.every(({ state }) => state === "SUCCESS");
    return `${isOver ? "succeeded" : "has not ended"} (blanket logs ${shortId(gang)})`;
  }
  const where = first.node ? ` on ${first.node}` : "";
  const end = [first.state, taskDetail(first, Date.now())].filter(Boolean).join(", ");
  return harmless(`rank ${first.index}${where}: ${end} (blanket logs ${shortId(first.id)})`);
}

/** Regroups output into whole lines that start with `prefix`, so that ranks can share a stream. */
export async function* withPrefix(
  items: AsyncIterable<OutputItem>,
  prefix: string,
): AsyncGenerator<OutputItem> {
  const open = { stdout: Buffer.alloc(0), stderr: Buffer.alloc(0) };
  const start = Buffer.from(prefix).toString("latin1");
  function* flush(stream: keyof typeof open, length: number): Generator<OutputItem> {
    if (length === 0) return;
    // Latin-1 keeps every byte. A CR starts a line too, as in a progress bar.
    const lines = open[stream].toString("latin1", 0, length).split(/(?<=\n|\r(?!\n))/);
    const text = lines.map((line) => start + line).join("");
    open[stream] = open[stream].subarray(length);
    yield { kind: "bytes", stream, bytes: Buffer.from(text.replace(/[^\r\n]$/, "$&\n"), "latin1") };
  }
  for await (const item of items) {
    if (item.kind !== "bytes") yield item;
    else {
      const bytes = (open[item.stream] = Buffer.concat([open[item.stream], item.bytes]));
      // A final CR may be half of a CRLF.
      const end = Math.max(bytes.lastIndexOf(newline), bytes.subarray(0, -1).lastIndexOf("\r")) + 1;
      yield* flush(item.stream, bytes.length - end > lineBytesMax ? bytes.length : end);
    }
  }
  for (const stream of ["stdout", "stderr"] as const) yield* flush(stream, open[stream].length);
}
