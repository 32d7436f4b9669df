import Type, { type Static, type TLiteral, type TObject, type TUnion } from "typebox";

import type { PeerMessage } from "../../core/peer/message.ts";
import { memberMessage, vitals } from "../records/member-schemas.ts";
import { count, taskId, text } from "../records/spec-schemas.ts";
import { byAttempt, chain, outcome, started, taskRecord, value } from "../records/task-schemas.ts";
import { listOf } from "../schema/list-of.ts";
import type { Agrees } from "../schema/type-equality.ts";
import { answer, question } from "./rpc-schemas.ts";

// Kinds and field names are wire format: do not rename them. To add a kind of delta, request,
// response or message, add a variant; nodes that do not know it count it and skip it. A new field
// of an existing kind must be optional.

const delta = Type.Union([
  // Full state.
  Type.Object({ kind: Type.Literal("task"), record: taskRecord }),
  Type.Object({
    kind: Type.Literal("change"),
    id: taskId,
    decided: Type.Optional(Type.Object({ epoch: count, value })),
    chain: Type.Optional(chain),
    started: Type.Optional(byAttempt(started)),
    ended: Type.Optional(byAttempt(outcome)),
    // Late outcomes.
    late: Type.Optional(byAttempt(outcome)),
    removed: Type.Optional(Type.Boolean()),
    forced: Type.Optional(Type.Boolean()),
  }),
  Type.Object({
    kind: Type.Literal("progress"),
    id: taskId,
    percent: Type.Number(),
    note: Type.Union([text, Type.Null()]),
    pack: Type.Optional(
      Type.Object({ attempt: count, items: text, running: Type.Optional(count) }),
    ),
    failure: Type.Optional(Type.Object({ attempt: count, text })),
  }),
]);

/** A frame of the control stream. */
export const peerMessage = Type.Union([
  // Membership message, with the sender's status (`vitals`).
  Type.Object({ kind: Type.Literal("member"), message: memberMessage, vitals }),
  // Broadcast of deltas; `number` is the frame's sequence number.
  Type.Object({
    kind: Type.Literal("news"),
    boot: Type.Optional(count),
    number: count,
    pace: Type.Optional(Type.Union([Type.Literal("early"), Type.Literal("batch")])),
    deltas: listOf(delta),
  }),
  // RPC request; `call` is the correlation id.
  Type.Object({ kind: Type.Literal("question"), call: count, question }),
  // RPC response.
  Type.Object({ kind: Type.Literal("answer"), call: count, answer }),
]);

/** The kinds that this version knows. A newer node may send others. */
export const knownKinds = {
  message: kindsOf(peerMessage),
  member: kindsOf(memberMessage),
  delta: kindsOf(delta),
  question: kindsOf(question),
  answer: kindsOf(answer),
};

function kindsOf(union: TUnion<TObject<{ kind: TLiteral<string> }>[]>): ReadonlySet<string> {
  return new Set(union.anyOf.map(({ properties }) => properties.kind.const));
}

/**
 * The frame format's version. It is part of the control stream's protocol name, so nodes with
 * different versions cannot open a stream. Fails to compile if the schema and the type in core
 * differ.
 */
export const frameVersion: Agrees<Static<typeof peerMessage>, PeerMessage> extends true
  ? number
  : never = 1;
