import type { Delta } from "../../../src/core/peer/delta.ts";
import type { PeerMessage } from "../../../src/core/peer/message.ts";
import type { RpcResponse, RpcRequest } from "../../../src/core/peer/rpc.ts";

/** A message in a few words, for who reads a trace. */
export function labelOf(message: PeerMessage): string {
  switch (message.kind) {
    case "member":
      return message.message.kind;
    case "news":
      return `news ${message.number}: ${message.deltas.map(deltaLabel).join(", ")}`;
    case "question":
      return `question ${message.call}: ${questionLabel(message.question)}`;
    case "answer":
      return `answer ${message.call}: ${answerLabel(message.answer)}`;
  }
}

function deltaLabel(delta: Delta): string {
  if (delta.kind === "progress") return `${delta.id} at ${delta.percent} %`;
  const id = delta.kind === "task" ? delta.record.id : delta.id;
  const decided = delta.kind === "task" ? delta.record.decided : delta.decided;
  return decided === undefined ? id : `${id} is ${decided.value.phase}`;
}

function questionLabel(question: RpcRequest): string {
  if (question.kind !== "register") return question.kind;
  const { request } = question;
  const round = request.kind === "create" ? "" : ` ${request.ballot.round}`;
  const value = request.kind === "accept" ? ` ${request.value.phase}` : "";
  return `${request.kind}${round}${value} ${request.id}/${request.epoch}`;
}

function answerLabel(answer: RpcResponse): string {
  if (answer.kind !== "register") return answer.kind;
  const { reply } = answer;
  return reply.kind === "nack" ? `nack ${reply.why}` : reply.kind;
}
