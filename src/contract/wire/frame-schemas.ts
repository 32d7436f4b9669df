import Type, { type Static, type TLiteral, type TObject, type TUnion } from "typebox";

import type { PeerMessage } from "../../core/peer/message.ts";
import { memberMessage, vitals } from "../records/member-schemas.ts";
import {
  byAttempt,
  chain,
  count,
  outcome,
  started,
  taskId,
  taskRecord,
  text,
  value,
} from "../records/task-schemas.ts";
import { listOf } from "../schema/list-of.ts";
import type { Agrees } from "../schema/type-equality.ts";
import { answer, question } from "./rpc-schemas.ts";

// A new kind of delta, question, answer or message is one row here: nodes that do not know it count
// it and go on. A field that is added to a kind must be optional.

const delta = Type.Union([
  Type.Object({ kind: Type.Literal("task"), record: taskRecord }),
  Type.Object({
    kind: Type.Literal("change"),
    id: taskId,
    decided: Type.Optional(Type.Object({ epoch: count, value })),
    chain: Type.Optional(chain),
    started: Type.Optional(byAttempt(started)),
    ended: Type.Optional(byAttempt(outcome)),
    late: Type.Optional(byAttempt(outcome)),
    removed: Type.Optional(Type.Boolean()),
    forced: Type.Optional(Type.Boolean()),
  }),
  Type.Object({
    kind: Type.Literal("progress"),
    id: taskId,
    percent: Type.Number(),
    note: Type.Union([text, Type.Null()]),
  }),
]);

/** A frame of the control stream. */
export const peerMessage = Type.Union([
  Type.Object({ kind: Type.Literal("member"), message: memberMessage, vitals }),
  Type.Object({ kind: Type.Literal("news"), number: count, deltas: listOf(delta) }),
  Type.Object({ kind: Type.Literal("question"), call: count, question }),
  Type.Object({ kind: Type.Literal("answer"), call: count, answer }),
]);

/** The kinds that this version knows, where a newer one may bring others. */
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
 * Of the frames' form, and part of the control stream's name: nodes of two versions get no stream.
 * Does not compile where the schema and the type in core say different things.
 */
export const frameVersion: Agrees<Static<typeof peerMessage>, PeerMessage> extends true
  ? number
  : never = 1;
