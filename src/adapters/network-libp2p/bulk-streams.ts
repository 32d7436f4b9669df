import type { Stream } from "@libp2p/interface";

import { pack } from "../../contract/records/message-pack.ts";
import { frameHeader } from "../../contract/wire/framing.ts";
import type { NodeId } from "../../core/ids.ts";
import type { BulkHandler } from "../../ports/network.ts";
import { createNotifier } from "./notifier.ts";
import { readBulk } from "./read-bulk.ts";

type BulkAnswer = Awaited<ReturnType<BulkHandler>>;

/** Asks over `stream`, which `signal` ends. Rejects where the other end does not answer. */
export async function askInBulk(
  stream: Stream,
  head: unknown,
  signal: AbortSignal,
): Promise<BulkAnswer> {
  const abort = () => stream.abort(new Error("the request was given up"));
  signal.addEventListener("abort", abort);
  stream.addEventListener("close", () => signal.removeEventListener("abort", abort));
  const answer = readBulk(stream);
  stream.send(headFrame(head));
  await stream.close({ signal });
  return { head: await answer.head(), body: answer.body };
}

/** Answers what the other end asks over `stream`; rejects, and frees it, where that fails. */
export async function answerInBulk(
  from: NodeId,
  stream: Stream,
  handler: BulkHandler,
): Promise<void> {
  const gone = new AbortController();
  stream.addEventListener("close", () => gone.abort());
  try {
    const { head, body } = await handler(from, await readBulk(stream).head(), gone.signal);
    stream.send(headFrame(head));
    await pour(body, stream);
    await stream.close({ signal: gone.signal });
  } catch (error) {
    stream.abort(new Error("it can't be answered", { cause: error }));
    throw error;
  }
}

/** `onDrain` of libp2p gives its first promise for ever, and so would let everything through. */
async function pour(body: AsyncIterable<Uint8Array>, stream: Stream): Promise<void> {
  const notifier = createNotifier();
  stream.addEventListener("drain", notifier.ring);
  stream.addEventListener("close", notifier.ring);
  for await (const bytes of body) {
    stream.send(bytes);
    while (stream.writableNeedsDrain && stream.status === "open") await notifier.heard();
  }
}

function headFrame(head: unknown): Uint8Array {
  const bytes = pack(head);
  return Buffer.concat([frameHeader(bytes.length), bytes]);
}
