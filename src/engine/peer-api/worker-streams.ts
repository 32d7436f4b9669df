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

/** The first line of the stream; the others are empty, and say that it lives. */
type FirstLine = Extract<RpcResponse, { kind: "workers" | "refused" }>;

/** A stream by which nothing comes for two minutes may be taken for dead. */
const heartbeatMs = 5_000;
/** Commands of one other node that hold workers here: files need streams between the two, too. */
const holdsMax = 16;
const encoder = new TextEncoder();

/**
 * Adds workers to another node, which has them for as long as a stream between the two lives: they
 * end with `hold`, and whatever else ends the stream aborts it.
 * @throws NODE_AWAY, PEER_UNREACHABLE, and what the node refuses
 */
export async function holdWorkers(
  deps: WorkerStreamsDeps,
  node: NodeId,
  wanted: WantedWorkers,
  hold: WorkerHold,
): Promise<readonly WorkerView[]> {
  const { ports, members } = deps;
  const letGo = (): void => hold.abort();
  try {
    if (!members.isAlive(node)) throw nodeAway(deps, node, true);
    const request: BulkRequest = { kind: "workers", ...wanted };
    const { head, body } = await ports.network.request(node, request, hold.signal);
    if (head !== ("bytes" satisfies BulkAnswer)) throw tooOld(members.nameOf(node));
    const pieces = body[Symbol.asyncIterator]();
    const answer = await firstLine(pieces);
    if (answer === undefined) throw nodeAway(deps, node, true);
    if (answer.kind === "refused") {
      throw new BlanketError(answer.code, answer.message, answer.details);
    }
    untilEnd(pieces).then(letGo, letGo);
    return answer.workers;
  } catch (error) {
    letGo();
    throw error;
  }
}

/** The other end of it: gives workers of this node to another one, until `signal` aborts. */
export type GiveWorkers = (
  to: NodeId,
  wanted: WantedWorkers,
  signal: AbortSignal,
) => AsyncIterable<Uint8Array>;

export function createWorkerGiver(deps: WorkerStreamsDeps): GiveWorkers {
  const holders = new Map<AbortSignal, NodeId>();

  async function attach(
    to: NodeId,
    wanted: WantedWorkers,
    signal: AbortSignal,
  ): Promise<readonly WorkerView[]> {
    const holds = [...holders.values()].filter((holder) => holder === to);
    if (holds.length >= holdsMax) throw tooMany(deps, to);
    if (!signal.aborted) holders.set(signal, to);
    signal.addEventListener("abort", () => holders.delete(signal), { once: true });
    return attachWorkers(deps, wanted, signal);
  }

  return async function* give(to, wanted, signal) {
    const answer: FirstLine = await attach(to, wanted, signal).then(
      (added) => ({ kind: "workers", workers: added }),
      refusalOf,
    );
    yield encoder.encode(`${JSON.stringify(answer)}\n`);
    while (answer.kind === "workers" && !signal.aborted) {
      await sleep(deps.ports.clock, heartbeatMs);
      yield encoder.encode("\n");
    }
  };
}

/** Undefined where the stream ends before. */
async function firstLine(pieces: AsyncIterator<Uint8Array>): Promise<FirstLine | undefined> {
  const decoder = new TextDecoder();
  let text = "";
  while (!text.includes("\n")) {
    const { done, value } = await pieces.next();
    if (done === true) return undefined;
    text += decoder.decode(value, { stream: true });
  }
  return JSON.parse(text) as FirstLine;
}

async function untilEnd(pieces: AsyncIterator<Uint8Array>): Promise<void> {
  while ((await pieces.next()).done !== true) continue;
}

function tooMany({ options, members }: WorkerStreamsDeps, holder: NodeId): BlanketError {
  const { name } = options;
  return new BlanketError(
    "QUEUE_FULL",
    `${holdsMax} commands hold workers of ${name} by way of ${members.nameOf(holder)}, and no more may; ask ${name} itself, or for more workers with one command.`,
    { node: name },
  );
}

function tooOld(node: string): BlanketError {
  return new BlanketError(
    "NODE_AWAY",
    `${node} runs an earlier version of Blanket, which gives its workers to no other node; update it, or ask ${node} itself.`,
    { node },
  );
}
