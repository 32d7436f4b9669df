import type { Stream } from "@libp2p/interface";

import { freeBuffers } from "../../archive/free-buffers.ts";
import { pack } from "../../contract/records/message-pack.ts";
import { frameHeader } from "../../contract/wire/framing.ts";
import type { NodeId } from "../../core/ids.ts";
import type { BulkHandler } from "../../ports/network.ts";
import type { SendWindow } from "./pacing/send-window.ts";
import { readBulk } from "./read-bulk.ts";

type BulkAnswer = Awaited<ReturnType<BulkHandler>>;

/** Sends a bulk request. `signal` aborts the stream. Rejects if the peer does not respond. */
export async function askInBulk(
  stream: Stream,
  head: unknown,
  signal: AbortSignal,
  window: SendWindow,
  body?: AsyncIterable<Uint8Array>,
): Promise<BulkAnswer> {
  function abort(): void {
    // Aborting a closed stream would only discard the unread part of its response.
    if (stream.status === "open") stream.abort(new Error("the request was aborted"));
  }
  signal.addEventListener("abort", abort);
  stream.addEventListener("close", () => signal.removeEventListener("abort", abort));
  const answer = readBulk(stream);
  stream.send(headFrame(head));
  if (body === undefined) await stream.close({ signal });
  else
    pour(body, stream, window)
      .then(() => stream.close({ signal }))
      .catch(abort);
  return { head: await answer.head(), body: answer.body };
}

/** Serves one bulk request. On failure, aborts the stream and rejects. */
export async function answerInBulk(
  from: NodeId,
  stream: Stream,
  handler: BulkHandler,
  window: SendWindow,
): Promise<void> {
  const gone = new AbortController();
  stream.addEventListener("close", () => gone.abort());
  try {
    const request = readBulk(stream);
    const { head, body } = await handler(from, await request.head(), gone.signal, request.body);
    stream.send(headFrame(head));
    await pour(body, stream, window);
    await stream.close({ signal: gone.signal });
  } catch (error) {
    stream.abort(new Error("failed to serve the bulk request", { cause: error }));
    throw error;
  }
}

async function pour(
  body: AsyncIterable<Uint8Array>,
  stream: Stream,
  window: SendWindow,
): Promise<void> {
  for await (const bytes of body) {
    freeBuffers(bytes);
    for (let rest = bytes; rest.length > 0;) {
      rest = await window.send(rest, (part) => stream.send(part));
      while (stream.writableNeedsDrain) await stream.onDrain();
    }
  }
}

function headFrame(head: unknown): Uint8Array {
  const bytes = pack(head);
  return Buffer.concat([frameHeader(bytes.length), bytes]);
}
