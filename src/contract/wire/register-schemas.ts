import Type from "typebox";

import { count, milliseconds, nodeId, taskId, text, voters } from "../records/spec-schemas.ts";
import { ballot, spec, value } from "../records/task-schemas.ts";

const content = Type.Object({ hash: text, spec });
const place = { id: taskId, epoch: count };
/** A ballot that is promised together with a vote. */
const next = Type.Optional(ballot);

/** CASPaxos requests, from a proposer to a voter. */
export const registerRequest = Type.Union([
  Type.Object({
    kind: Type.Literal("create"),
    ...place,
    origin: nodeId,
    boot: count,
    seq: count,
    voters,
    // Fast-path proposer: the only node that may use the round-0 ballot.
    fast: Type.Optional(nodeId),
    init: value,
    content,
    // A piggybacked accept at the fast ballot.
    accept: Type.Optional(value),
    next,
  }),
  Type.Object({
    kind: Type.Literal("prepare"),
    ...place,
    ballot,
    lostAttempt: Type.Optional(count),
    notBefore: Type.Optional(milliseconds),
  }),
  Type.Object({ kind: Type.Literal("accept"), ...place, ballot, value, content, next }),
]);

/** CASPaxos responses, from a voter to a proposer. */
export const registerReply = Type.Union([
  Type.Object({ kind: Type.Literal("ack") }),
  Type.Object({
    kind: Type.Literal("nack"),
    why: Type.Union([
      Type.Literal("conflict"),
      // Tombstoned.
      Type.Literal("gone"),
      Type.Literal("unknown"),
      Type.Literal("promised"),
      // A round-0 ballot from a node other than the fast-path proposer.
      Type.Literal("notfast"),
      // The voter's clock has not reached `notBefore`.
      Type.Literal("early"),
      // The lease of `lostAttempt` may still be valid.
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
  Type.Object({ kind: Type.Literal("accepted"), ballot, next }),
]);
