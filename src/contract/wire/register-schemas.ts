import Type from "typebox";

import {
  ballot,
  count,
  milliseconds,
  nodeId,
  spec,
  taskId,
  text,
  value,
  voters,
} from "../records/task-schemas.ts";

const content = Type.Object({ hash: text, spec });
const place = { id: taskId, epoch: count };

/** What is asked of a voter about a register; one row a kind. */
export const registerRequest = Type.Union([
  Type.Object({
    kind: Type.Literal("create"),
    ...place,
    origin: nodeId,
    boot: count,
    seq: count,
    voters,
    fast: Type.Optional(nodeId),
    init: value,
    content,
    accept: Type.Optional(value),
  }),
  Type.Object({
    kind: Type.Literal("prepare"),
    ...place,
    ballot,
    lostAttempt: Type.Optional(count),
    notBefore: Type.Optional(milliseconds),
  }),
  Type.Object({ kind: Type.Literal("accept"), ...place, ballot, value, content }),
]);

/** What a voter answers; one row a kind. */
export const registerReply = Type.Union([
  Type.Object({ kind: Type.Literal("ack") }),
  Type.Object({
    kind: Type.Literal("nack"),
    why: Type.Union([
      Type.Literal("conflict"),
      Type.Literal("gone"),
      Type.Literal("unknown"),
      Type.Literal("promised"),
      Type.Literal("notfast"),
      Type.Literal("early"),
      Type.Literal("leased"),
      Type.Literal("damaged"),
    ]),
    ballot: Type.Optional(ballot),
    promised: Type.Optional(ballot),
  }),
  Type.Object({
    kind: Type.Literal("promise"),
    ballot,
    acceptedBallot: ballot,
    accepted: Type.Optional(value),
    content: Type.Optional(content),
  }),
  Type.Object({ kind: Type.Literal("accepted"), ballot }),
]);
