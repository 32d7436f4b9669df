import Type, { type Static } from "typebox";

import type { TaskId, WorkerId } from "../../core/ids.ts";
import type { StoreTables, TableName } from "../../core/store/tables.ts";
import type { Agrees } from "../schema/type-equality.ts";
import { charge, sheet } from "./hours-schemas.ts";
import { memberUpdate } from "./member-schemas.ts";
import {
  count,
  milliseconds,
  namedTexts,
  nodeId,
  taskId,
  text,
  texts,
  voters,
  resources,
} from "./spec-schemas.ts";
import { ballot, outcome, spec, taskRecord, value } from "./task-schemas.ts";
import { accessToken } from "./token-schema.ts";

// Table and field names are the on-disk format: do not rename them. A new field must be optional;
// otherwise raise the table's version and convert older records.

// CASPaxos acceptor state.
const registerState = Type.Object({
  id: taskId,
  epoch: count,
  voters,
  // Fast-path proposer: the only node that may use the round-0 ballot.
  fast: Type.Optional(nodeId),
  origin: nodeId,
  boot: count,
  seq: count,
  init: Type.Optional(value),
  promised: ballot,
  acceptedBallot: ballot,
  accepted: Type.Optional(value),
  // The spec named by `accepted`, if an edit changed it.
  edited: Type.Optional(spec),
  // Lease fence: no lease is granted for this attempt or any earlier one.
  gave: Type.Optional(count),
});

const journalEntry = Type.Union([
  Type.Object({
    kind: Type.Literal("starting"),
    kernelBootId: text,
    startedAt: milliseconds,
    worker: text,
    typeDigest: text,
    timeoutMs: milliseconds,
    killGraceMs: milliseconds,
    typeEnvironment: namedTexts,
    reserved: Type.Optional(
      Type.Object({
        amounts: resources,
        gpus: Type.Optional(texts),
        ports: Type.Optional(resources),
      }),
    ),
    driver: Type.Optional(text),
    image: Type.Optional(text),
    charge: Type.Optional(charge),
    external: Type.Optional(Type.Object({ silenceMsMax: milliseconds })),
  }),
  // Aborted: the attempt never started and never will.
  Type.Object({ kind: Type.Literal("void") }),
  Type.Object({ kind: Type.Literal("exited"), outcome }),
  Type.Object({ kind: Type.Literal("lost") }),
]);

const goneIntervals = Type.Record(
  Type.Integer(),
  Type.Immutable(Type.Array(Type.Immutable(Type.Tuple([count, count])))),
);

const storedWorker = Type.Object({
  id: Type.Unsafe<WorkerId>(Type.String({ minLength: 1 })),
  tags: texts,
  paused: Type.Boolean(),
  createdAt: milliseconds,
});

const summaryBlock = Type.Object({
  ids: Type.Immutable(Type.Array(Type.Unsafe<TaskId>(Type.String()))),
  texts,
  numbers: Type.Immutable(Type.Array(Type.Number())),
});

/** The compiler checks these schemas against the types in core; see `recordVersions`. */
export const recordSchemas = {
  meta: Type.Union([Type.String(), Type.Number()]),
  task: taskRecord,
  register: registerState,
  journal: journalEntry,
  // Tombstones: ranges of deleted sequence numbers, by origin and boot.
  gone: goneIntervals,
  worker: storedWorker,
  // Uncommitted creates that this node has voted on.
  draft: taskRecord,
  // Keyed submissions that wait for a quorum of the key space.
  pending: taskRecord,
  member: memberUpdate,
  token: accessToken,
  summary: summaryBlock,
  changed: Type.Number(),
  hours: sheet,
};

/**
 * The format version that each table writes, which is also the newest that it can read. An entry
 * fails to compile if the table's schema and its type in core differ.
 */
export const recordVersions: {
  readonly [T in TableName]: Agrees<Static<(typeof recordSchemas)[T]>, StoreTables[T]> extends true
    ? number
    : never;
} = {
  meta: 1,
  task: 1,
  register: 1,
  journal: 1,
  gone: 1,
  worker: 1,
  draft: 1,
  pending: 1,
  member: 1,
  token: 1,
  summary: 1,
  changed: 1,
  hours: 1,
};
