import { formatDuration } from "../../core/duration.ts";
import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { RpcResponse, NodeRequest } from "../../core/peer/rpc.ts";
import type { Members } from "./members.ts";
import { findWakeable } from "./wakeable.ts";

interface CallNodeDeps {
  readonly members: Members;
}

/** The timeout is long because these requests can be slow and no other node can serve them. */
const defaultTimeoutMs = 5_000;

/**
 * Sends a request that only `node` can serve, and rethrows its error if it refuses.
 * @throws NODE_AWAY if the node does not respond
 */
export async function callNode<K extends RpcResponse["kind"]>(
  deps: CallNodeDeps,
  node: NodeId,
  request: NodeRequest,
  kind: K,
  timeoutMs = defaultTimeoutMs,
): Promise<Extract<RpcResponse, { kind: K }>> {
  const { members } = deps;
  const isAlive = members.isAlive(node);
  const response = isAlive ? await members.rpc.call(node, request, timeoutMs) : undefined;
  if (response?.kind === "refused") {
    throw new BlanketError(response.code, response.message, response.details);
  }
  if (response !== undefined && isOfKind(response, kind)) return response;
  throw nodeAway(deps, node, isChange(request));
}

/** The error for a node that does not respond. `isWrite` is false if the request only reads. */
export function nodeAway({ members }: CallNodeDeps, node: NodeId, isWrite: boolean): BlanketError {
  const name = members.nameOf(node);
  if (members.isRetired(node)) {
    const message = `${name} was removed from the cluster; \`blanket ls nodes\` lists the others.`;
    return new BlanketError("NODE_AWAY", message, { node: name });
  }
  const awayMs = members.awayMs(node);
  const absent = members.sleeps(node) ? "asleep" : "unreachable";
  const why =
    awayMs === undefined ? "is not responding" : `has been ${absent} for ${formatDuration(awayMs)}`;
  const problem = isWrite ? `${name} ${why}` : `only ${name} has this data, and it ${why}`;
  const details = { node: name, ...wakeDetail(members, [node]) };
  return new BlanketError("NODE_AWAY", `${problem}; try again when it is back.`, details);
}

/** Tells a client which of these nodes it could have woken. */
export function wakeDetail(members: Members, nodes: readonly NodeId[]): { wakeable?: string } {
  const id = nodes.find((node) => !members.isAlive(node) && findWakeable(members, node));
  return id === undefined ? {} : { wakeable: members.nameOf(id) };
}

function isChange({ kind }: NodeRequest): boolean {
  return [
    "cordon",
    "leave",
    "evacuation",
    "take-over",
    "add-workers",
    "change-worker",
    "checkpoint",
    "retimable",
    "test-channel",
    "wake",
  ].includes(kind);
}

function isOfKind<K extends RpcResponse["kind"]>(
  response: RpcResponse,
  kind: K,
): response is Extract<RpcResponse, { kind: K }> {
  return response.kind === kind;
}
