import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { BulkRequest } from "../../core/peer/bulk.ts";
import type { BulkReply } from "../../ports/network.ts";
import type { EnginePorts } from "../base/ports.ts";

/** A connected node stays silent this long only if its disk hangs. */
const defaultTimeoutMs = 60_000;
/** To continue a tarball, the node packs its beginning again without sending it. */
const packedBytesPerMs = 10_000;

/**
 * Requests a byte stream from another node. Fails if the node sends nothing for too long, not
 * counting time in which the caller is not reading. The stream stays open until it has been read to
 * the end or `reader` is aborted.
 * @throws PEER_UNREACHABLE, also while the body is being read
 */
export async function requestBulk(
  { clock, network }: Pick<EnginePorts, "clock" | "network">,
  node: NodeId,
  request: BulkRequest,
  reader: AbortController,
  idleTimeoutMs = defaultTimeoutMs,
): Promise<BulkReply> {
  let extraMs = request.kind === "archive" ? (request.offset ?? 0) / packedBytesPerMs : 0;

  async function withTimeout<T>(pending: Promise<T>): Promise<T> {
    const cancel = clock.after(idleTimeoutMs + extraMs, () => reader.abort(timeoutError()));
    try {
      return await pending;
    } catch (error) {
      reader.signal.throwIfAborted();
      throw error;
    } finally {
      cancel();
    }
  }

  async function* chunksOf(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const chunks = body[Symbol.asyncIterator]();
    for (;;) {
      const { done, value } = await withTimeout(chunks.next());
      if (done === true) return;
      extraMs = 0;
      yield value;
    }
  }

  const { head, body } = await withTimeout(network.request(node, request, reader.signal));
  return { head, body: chunksOf(body) };
}

function timeoutError(): BlanketError {
  return new BlanketError(
    "PEER_UNREACHABLE",
    "the other node has sent nothing for a minute; check its disk and try again.",
  );
}
