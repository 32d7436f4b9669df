import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { BulkRequest } from "../../core/peer/bulk.ts";
import type { BulkReply } from "../../ports/network.ts";
import type { EnginePorts } from "../base/ports.ts";

/** Only a disk that hangs keeps a node silent for so long whose connection lives. */
const silenceMsMax = 60_000;

/**
 * Asks another node for bytes. Nothing is awaited for longer than a minute, and the pauses of
 * whoever reads don't count. It goes on until `reader` is aborted, or all was read.
 * @throws PEER_UNREACHABLE, also while the body is read
 */
export async function requestBulk(
  { clock, network }: Pick<EnginePorts, "clock" | "network">,
  node: NodeId,
  request: BulkRequest,
  reader: AbortController,
): Promise<BulkReply> {
  async function inTime<T>(answer: Promise<T>): Promise<T> {
    const cancel = clock.after(silenceMsMax, () => reader.abort(silent()));
    try {
      return await answer;
    } catch (error) {
      reader.signal.throwIfAborted();
      throw error;
    } finally {
      cancel();
    }
  }

  async function* piecesOf(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const pieces = body[Symbol.asyncIterator]();
    for (;;) {
      const { done, value } = await inTime(pieces.next());
      if (done === true) return;
      yield value;
    }
  }

  const { head, body } = await inTime(network.request(node, request, reader.signal));
  return { head, body: piecesOf(body) };
}

function silent(): BlanketError {
  return new BlanketError(
    "PEER_UNREACHABLE",
    "the other node has sent nothing for a minute; see whether its disk answers, and try again.",
  );
}
