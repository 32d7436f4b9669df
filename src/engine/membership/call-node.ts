import { formatDuration } from "../../core/duration.ts";
import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { RpcResponse, NodeRequest } from "../../core/peer/rpc.ts";
import type { Members } from "./members.ts";

interface CallNodeDeps {
  readonly members: Members;
}

/** What only one node can answer may take it a while, and there is nobody else to ask. */
const waitMsMax = 5_000;

/**
 * Asks the one node that can tell. What it refuses is thrown here as it would be there.
 * @throws NODE_AWAY where it does not answer
 */
export async function callNode<K extends RpcResponse["kind"]>(
  deps: CallNodeDeps,
  node: NodeId,
  question: NodeRequest,
  kind: K,
): Promise<Extract<RpcResponse, { kind: K }>> {
  const { members } = deps;
  const isThere = members.isAlive(node);
  const answer = isThere ? await members.rpc.call(node, question, waitMsMax) : undefined;
  if (answer?.kind === "refused") {
    throw new BlanketError(answer.code, answer.message, answer.details);
  }
  if (answer !== undefined && isOfKind(answer, kind)) return answer;
  throw nodeAway(deps, node, isChange(question));
}

/** For a node that gives no answer; `isToAct`: it is to do something, rather than to tell. */
export function nodeAway({ members }: CallNodeDeps, node: NodeId, isToAct: boolean): BlanketError {
  const name = members.nameOf(node);
  const awayMs = members.awayMs(node);
  const why = awayMs === undefined ? "does not answer" : `is away since ${formatDuration(awayMs)}`;
  const what = isToAct ? `${name} ${why}` : `only ${name} has this, and it ${why}`;
  return new BlanketError("NODE_AWAY", `${what}; try again when it is back.`, { node: name });
}

function isChange({ kind }: NodeRequest): boolean {
  return ["cordon", "add-workers", "change-worker", "checkpoint"].includes(kind);
}

function isOfKind<K extends RpcResponse["kind"]>(
  answer: RpcResponse,
  kind: K,
): answer is Extract<RpcResponse, { kind: K }> {
  return answer.kind === kind;
}
