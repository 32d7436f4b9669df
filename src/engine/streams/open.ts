// The node that a client calls. It passes the frames to and from the task's node unchanged.

import { BlanketError } from "../../core/errors.ts";
import { sharedPortsFeature } from "../../core/features.ts";
import { type NodeId, shortIdDigits } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { BulkRequest } from "../../core/peer/bulk.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { sharesNoPort } from "../../core/rights/shared-ports.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import { bytesOfFrames, type Frame, framesOf } from "../../core/stream/frames.ts";
import type { StreamRequest, StreamVerb } from "../../core/stream/request.ts";
import { readSignal } from "../../core/stream/signals.ts";
import { ownState } from "../../core/task/state.ts";
import type { StreamCall, StreamControl } from "../../ports/control/streams.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { nodeAway } from "../membership/call-node.ts";
import { assertMemberSupports } from "../membership/feature-gate.ts";
import type { Members } from "../membership/members.ts";
import type { Lookup } from "../replication/lookup.ts";
import { assertAllowed, refused } from "./refusals.ts";
import type { StreamServer } from "./serve.ts";
import { relayGuest, sharedNamesOf, type SharedPortDeps } from "./shared-port.ts";

interface StreamApiDeps extends SharedPortDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
  readonly lookup: Lookup;
  readonly serveStream: StreamServer;
}

export function createStreamApi(deps: StreamApiDeps): StreamControl {
  const { ports, options, members, lookup } = deps;
  const open = new Set<{ readonly by: string; readonly node: NodeId }>();

  function count({ by, signal }: StreamCall, node: NodeId): void {
    const isFull = (max: number, is: (other: typeof own) => boolean) =>
      [...open].filter(is).length >= max;
    const own = { by, node };
    if (isFull(limits.callerStreamsMax, (other) => other.by === by))
      throw tooMany(`${by} has ${limits.callerStreamsMax} streams into tasks`);
    if (node !== options.nodeId && isFull(limits.peerStreamsMax, (other) => other.node === node))
      throw tooMany(
        `${options.name} has ${limits.peerStreamsMax} streams to ${members.nameOf(node)}`,
      );
    if (!signal.aborted) open.add(own);
    signal.addEventListener("abort", () => open.delete(own));
  }

  async function route(call: StreamCall) {
    const { isAdmin, owner, signal, refusal } = call;
    assertAllowed(options);
    const record = await lookup.record(await lookup.id(call.idOrPrefix));
    if (refusal) assertOpenToGuest(deps, record, call.verb, refusal);
    const verb = refusal ? "forward-shared" : call.verb;
    const request: StreamRequest = {
      verb,
      id: record.id,
      isAdmin,
      owner,
      ...(call.limits && { limits: call.limits }),
    };
    const node = nodeOf(record, verb);
    const isHere = node === options.nodeId;
    if (!deps.members.isAlive(node)) throw nodeAway(deps, node, true);
    if (refusal) assertMemberSupports(deps, node, { requires: [sharedPortsFeature] });
    count(call, node);
    async function* remote(input: AsyncIterable<Frame>, stop = signal): AsyncGenerator<Frame> {
      const head: BulkRequest = { kind: "stream", ...request };
      const { body } = await ports.network.request(node, head, stop, bytesOfFrames(input));
      yield* framesOf(body);
    }
    const asGuest = (input: AsyncIterable<Frame>) =>
      relayGuest(deps, record, input, signal, remote);
    const elsewhere = refusal ? asGuest : remote;
    const local = (input: AsyncIterable<Frame>) => deps.serveStream(request, input, signal);
    return { id: record.id, node, connect: isHere ? local : elsewhere };
  }

  return {
    openStream: async (call) => (await route(call)).connect,
    async signalTask(call, given) {
      const { name } = readSignal(given);
      const { id, node, connect } = await route({ ...call, verb: "signal" });
      async function* input(): AsyncGenerator<Frame> {
        yield { kind: "open", signal: name };
      }
      let stderr = "";
      for await (const frame of connect(input())) {
        if (frame.kind === "error") throw new BlanketError(frame.code, frame.message);
        if (frame.kind === "stderr") stderr += new TextDecoder().decode(frame.bytes);
        if (frame.kind !== "exit") continue;
        if (frame.exitCode === 0) return { id, signal: name };
        const why = (frame.reason ?? stderr).trim().split("\n").at(-1)?.slice(0, 200);
        throw refused(`could not send ${name} to ${id} (${why}); check that it is still running.`);
      }
      throw nodeAway(deps, node, true);
    },
  };
}

/** `refusal` says why the caller may not enter the task. */
function assertOpenToGuest(
  deps: StreamApiDeps,
  record: TaskRecord,
  verb: StreamVerb,
  refusal: BlanketError,
): void {
  if (verb !== "forward") throw refusal;
  if (sharedNamesOf(deps, record).length > 0) return;
  const isAnothers = "owner" in refusal.details;
  throw isAnothers ? sharesNoPort(record.id.slice(0, shortIdDigits), refusal.details) : refusal;
}

/** Only `exec` can enter an ended task, on the node that has its directory. */
function nodeOf(record: TaskRecord, verb: StreamVerb): NodeId {
  const { value, spec } = record.decided;
  const id = record.id.slice(0, shortIdDigits);
  if (isGroup(spec))
    throw refused(
      `${id} is a group; name one of its members, which \`blanket ps --group ${id}\` lists.`,
    );
  if (value.phase === "CLAIMED") return value.owner;
  const started = record.started[value.n];
  if (verb === "exec" && value.phase === "CLOSED" && started && !record.imported)
    return started.node;
  const state = ownState(record);
  const why =
    value.phase === "OPEN"
      ? "wait until it runs"
      : verb === "exec"
        ? "it never ran on a node of this cluster"
        : `see \`blanket logs ${id}\``;
  throw new BlanketError("TRANSITION_ILLEGAL", `${id} is ${state}; ${why}.`, {
    id: record.id,
    state,
  });
}

function tooMany(problem: string): BlanketError {
  return new BlanketError("STREAMS_TOO_MANY", `${problem}, which is the limit; close one.`);
}
