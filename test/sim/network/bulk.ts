import { BlanketError } from "../../../src/core/errors.ts";
import type { NodeId } from "../../../src/core/ids.ts";
import type { Network } from "../../../src/ports/network.ts";
import type { DialDeps } from "./dial.ts";
import type { Station } from "./station.ts";

type BulkAnswer = Awaited<ReturnType<Network["request"]>>;

/** How long nothing may come before the other side is taken for gone. */
const patienceMs = 10_000;

/** A request over a stream of its own, and its answer piece by piece. @throws PEER_UNREACHABLE */
export async function requestBulk(
  deps: DialDeps,
  from: Station,
  to: NodeId,
  head: unknown,
  signal: AbortSignal,
): Promise<BulkAnswer> {
  const peer = from.ends.get(to)?.peer;
  if (peer === undefined) throw unreachable(to);
  const answer = await ask(deps, from, peer, signal, async () => {
    if (peer.bulk === undefined) throw unreachable(to);
    return peer.bulk(from.id, head, signal);
  });
  const isData = (head as { kind?: unknown } | undefined)?.kind === "data";
  const body = isData ? inPieces(answer.body) : answer.body;
  return { head: answer.head, body: carried(deps, from, peer, signal, body) };
}

const dataPieceBytes = 1_500;

/** A simulated data set fits in one chunk, and its transfer could then never break in a file. */
export async function* inPieces(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    for (let start = 0; start < chunk.length; start += dataPieceBytes)
      yield chunk.subarray(start, start + dataPieceBytes);
  }
}

async function* carried(
  deps: DialDeps,
  from: Station,
  peer: Station,
  signal: AbortSignal,
  body: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const pieces = body[Symbol.asyncIterator]();
  for (;;) {
    const next = await ask(deps, from, peer, signal, () => pieces.next());
    if (next.done === true) return;
    yield next.value;
  }
}

/** Has the peer do something, and brings back what came of it. */
function ask<T>(
  { timeline, weather }: DialDeps,
  from: Station,
  peer: Station,
  signal: AbortSignal,
  act: () => Promise<T>,
): Promise<T> {
  signal.throwIfAborted();
  return new Promise((resolve, reject) => {
    function fail(): void {
      from.process.enter(() => reject(signal.aborted ? signal.reason : unreachable(peer.id)));
    }

    const spare = timeline.after(patienceMs, fail);
    signal.addEventListener("abort", fail, { once: true });

    function cross(one: Station, other: Station, arrive: () => void): void {
      if (!weather.passes(one.machine, other.machine)) return;
      timeline.after(weather.delayMs(one.machine, other.machine), () => {
        if (other.process.isAlive()) other.process.enter(arrive);
        else if (weather.passes(other.machine, one.machine)) fail();
      });
    }

    function back(arrive: () => void): void {
      cross(peer, from, () => {
        spare();
        signal.removeEventListener("abort", fail);
        arrive();
      });
    }

    cross(from, peer, () => {
      act().then(
        (result) => back(() => resolve(result)),
        () => back(() => reject(unreachable(peer.id))),
      );
    });
  });
}

function unreachable(peer: NodeId): BlanketError {
  return new BlanketError("PEER_UNREACHABLE", `${peer} can't be reached now.`);
}
