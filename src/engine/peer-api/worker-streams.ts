import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { BulkAnswer, BulkRequest } from "../../core/peer/bulk.ts";
import type { RpcResponse } from "../../core/peer/rpc.ts";
import { sleep } from "../../core/sleep.ts";
import type { WorkerView } from "../../core/worker.ts";
import type { WorkerHold } from "../../ports/control/workers.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { attachWorkers, type WantedWorkers } from "../dispatch/attach-workers.ts";
import type { LocalWorkers } from "../dispatch/local-workers.ts";
import type { Workers } from "../execution/workers.ts";
import { nodeAway } from "../membership/call-node.ts";
import type { Members } from "../membership/members.ts";
import { refusalOf } from "./node-requests.ts";

interface WorkerStreamsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
  readonly workers: Workers;
  readonly localWorkers: LocalWorkers;
}

/** The first line of the stream. All later lines are empty heartbeats. */
type FirstLine = Extract<RpcResponse, { kind: "workers" | "refused" }>;

/** A stream that is idle for two minutes may be treated as dead. */
const heartbeatMs = 5_000;
/** Attachment streams allowed per peer. File transfers need streams on the same connection. */
const attachmentsMax = 16;
const encoder = new TextEncoder();

/**
 * Attaches workers to another node for the lifetime of a stream. Aborting `hold` closes the stream
 * and removes the workers. If the stream ends for any other reason, `hold` is aborted.
 * @throws NODE_AWAY, PEER_UNREACHABLE, or the error that the other node returns
 */
export async function attachRemoteWorkers(
  deps: WorkerStreamsDeps,
  node: NodeId,
  requested: WantedWorkers,
  hold: WorkerHold,
): Promise<readonly WorkerView[]> {
  const { ports, members } = deps;
  const release = (): void => hold.abort();
  try {
    if (!members.isAlive(node)) throw nodeAway(deps, node, true);
    const request: BulkRequest = { kind: "workers", ...requested };
    const { head, body } = await ports.network.request(node, request, hold.signal);
    if (head !== ("bytes" satisfies BulkAnswer)) throw nodeAway(deps, node, true);
    const chunks = body[Symbol.asyncIterator]();
    const response = await firstLine(chunks);
    if (response === undefined) throw nodeAway(deps, node, true);
    if (response.kind === "refused") {
      throw new BlanketError(response.code, response.message, response.details);
    }
    drain(chunks).then(release, release);
    return response.workers;
  } catch (error) {
    release();
    throw error;
  }
}

/**
 * The serving side of `attachRemoteWorkers`: attaches local workers for a peer until `signal`
 * aborts.
 */
export type WorkerStreamHandler = (
  to: NodeId,
  requested: WantedWorkers,
  signal: AbortSignal,
) => AsyncIterable<Uint8Array>;

export function createWorkerStreamHandler(deps: WorkerStreamsDeps): WorkerStreamHandler {
  const peerByStream = new Map<AbortSignal, NodeId>();

  async function attach(
    to: NodeId,
    requested: WantedWorkers,
    signal: AbortSignal,
  ): Promise<readonly WorkerView[]> {
    const attachments = [...peerByStream.values()].filter((peer) => peer === to);
    if (attachments.length >= attachmentsMax) throw tooMany(deps, to);
    if (!signal.aborted) peerByStream.set(signal, to);
    signal.addEventListener("abort", () => peerByStream.delete(signal), { once: true });
    return attachWorkers(deps, requested, signal);
  }

  return async function* serve(to, requested, signal) {
    const response: FirstLine = await attach(to, requested, signal).then(
      (added) => ({ kind: "workers", workers: added }),
      refusalOf,
    );
    yield encoder.encode(`${JSON.stringify(response)}\n`);
    while (response.kind === "workers" && !signal.aborted) {
      await sleep(deps.ports.clock, heartbeatMs);
      yield encoder.encode("\n");
    }
  };
}

/** Undefined if the stream ends before the first line is complete. */
async function firstLine(chunks: AsyncIterator<Uint8Array>): Promise<FirstLine | undefined> {
  const decoder = new TextDecoder();
  let text = "";
  while (!text.includes("\n")) {
    const { done, value } = await chunks.next();
    if (done === true) return undefined;
    text += decoder.decode(value, { stream: true });
  }
  return JSON.parse(text) as FirstLine;
}

async function drain(chunks: AsyncIterator<Uint8Array>): Promise<void> {
  while ((await chunks.next()).done !== true) continue;
}

function tooMany({ options, members }: WorkerStreamsDeps, peer: NodeId): BlanketError {
  const { name } = options;
  return new BlanketError(
    "QUEUE_FULL",
    `${name} has reached its limit of ${attachmentsMax} worker commands attached through ${members.nameOf(peer)}; connect to ${name} directly, or start more workers per command.`,
    { node: name },
  );
}
