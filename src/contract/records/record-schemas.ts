import Type, { type Static } from "typebox";

import type { WorkerId } from "../../core/ids.ts";
import type { StoreTables, TableName } from "../../core/stored-tables.ts";
import type { Agrees } from "../schema/type-equality.ts";
import { memberUpdate } from "./member-schemas.ts";
import {
  ballot,
  count,
  milliseconds,
  namedTexts,
  nodeId,
  outcome,
  spec,
  taskId,
  taskRecord,
  text,
  texts,
  value,
  voters,
} from "./task-schemas.ts";
import { accessToken } from "./token-schema.ts";

// A field that is added must be optional, or the table's version rises and older records are
// converted.

const registerState = Type.Object({
  id: taskId,
  epoch: count,
  voters,
  fast: Type.Optional(nodeId),
  origin: nodeId,
  boot: count,
  seq: count,
  init: Type.Optional(value),
  promised: ballot,
  acceptedBallot: ballot,
  accepted: Type.Optional(value),
  edited: Type.Optional(spec),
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
    external: Type.Optional(Type.Object({ silenceMsMax: milliseconds })),
  }),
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

/** The schema of each table's records; their types are those of core, which the compiler checks. */
export const recordSchemas = {
  meta: Type.Union([Type.String(), Type.Number()]),
  task: taskRecord,
  register: registerState,
  journal: journalEntry,
  gone: goneIntervals,
  worker: storedWorker,
  draft: taskRecord,
  pending: taskRecord,
  member: memberUpdate,
  token: accessToken,
};

/**
 * The version in which each table's records are written, and the newest that is understood. A row
 * does not compile where a schema and the type in core say different things.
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
};
