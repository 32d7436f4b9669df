import Type, { type TSchema } from "typebox";

import type { NodeId, TaskId } from "../../core/ids.ts";
import { compiledOnce } from "../schema/compiled-once.ts";

// What tasks are made of, wherever it is written down: in stored records and between nodes. Unknown
// fields are no fault there: a newer version may have written them, and they are kept.

/** The id of a node. */
export const nodeId = Type.Unsafe<NodeId>(Type.String({ minLength: 1 }));

/** The id of a task. */
export const taskId = Type.Unsafe<TaskId>(Type.String({ minLength: 1 }));

/** A whole number from 0 on. */
export const count = Type.Integer({ minimum: 0 });

/** Unix milliseconds, or a duration in milliseconds. */
export const milliseconds = Type.Number();

/** Any text. */
export const text = Type.String();

/** A list of texts. */
export const texts = Type.Immutable(Type.Array(text));

/** Who votes on a register. */
export const voters = Type.Immutable(Type.Array(nodeId));

/** Texts by name: of an environment, or of digests. */
export const namedTexts = Type.Record(text, text);

/** By attempt. MessagePack knows only text as a member's name, as JavaScript does. */
export function byAttempt<T extends TSchema>(schema: T) {
  return Type.Record(Type.Integer(), schema);
}

/** How an attempt ended. */
export const outcome = Type.Object({
  kind: Type.Union([
    Type.Literal("success"),
    Type.Literal("error"),
    Type.Literal("timedout"),
    Type.Literal("stopped"),
    Type.Literal("lost"),
  ]),
  at: milliseconds,
  exitCode: Type.Optional(Type.Integer()),
  signal: Type.Optional(text),
  reason: Type.Optional(text),
});

const valueBase = {
  seq: count,
  n: count,
  ended: Type.Optional(count),
  rev: count,
  specHash: text,
  ops: texts,
};

const openValue = Type.Object({
  phase: Type.Literal("OPEN"),
  ...valueBase,
  paused: Type.Boolean(),
  notBefore: Type.Optional(milliseconds),
});

const claimedValue = Type.Object({
  phase: Type.Literal("CLAIMED"),
  ...valueBase,
  owner: nodeId,
  stop: Type.Boolean(),
});

const closedValue = Type.Object({
  phase: Type.Literal("CLOSED"),
  ...valueBase,
  why: Type.Union([
    Type.Literal("done"),
    Type.Literal("cancelled"),
    Type.Literal("expired"),
    Type.Literal("lost"),
    Type.Literal("skipped"),
  ]),
  outcome: Type.Optional(outcome),
  owner: Type.Optional(nodeId),
});

const movedValue = Type.Object({
  phase: Type.Literal("MOVED"),
  ...valueBase,
  to: voters,
  carry: Type.Union([openValue, claimedValue]),
});

/** What a register holds. */
export const value = compiledOnce(Type.Union([openValue, claimedValue, closedValue, movedValue]));

/** A proposal number; `node` is empty in the ballot that nobody proposed. */
export const ballot = Type.Object({
  round: count,
  node: Type.Unsafe<NodeId | "">(Type.String()),
  boot: count,
});

/** An uploaded file of a task. */
export const fileReference = Type.Object({ path: text, sha256: text, sizeBytes: count });

/** What a task is. */
export const spec = compiledOnce(
  Type.Object({
    type: text,
    environment: namedTexts,
    tags: texts,
    key: Type.Optional(text),
    givenHash: Type.Optional(text),
    nonce: Type.Optional(text),
    priority: Type.Integer(),
    notBefore: Type.Optional(milliseconds),
    expires: Type.Optional(milliseconds),
    timeoutMs: Type.Optional(milliseconds),
    onLost: Type.Union([Type.Literal("hold"), Type.Literal("rerun"), Type.Literal("skip")]),
    retry: Type.Object({
      attempts: count,
      backoff: Type.Union([
        Type.Literal("constant"),
        Type.Literal("linear"),
        Type.Literal("exponential"),
      ]),
      delayMs: milliseconds,
      delayMsMax: milliseconds,
      jitterPercent: Type.Number(),
      onExit: Type.Optional(Type.Immutable(Type.Array(Type.Integer()))),
    }),
    files: Type.Immutable(Type.Array(fileReference)),
    retention: Type.Optional(
      Type.Object({
        successMs: Type.Optional(milliseconds),
        errorMs: Type.Optional(milliseconds),
        keep: Type.Optional(Type.Union([Type.Literal("nothing"), Type.Literal("archive")])),
      }),
    ),
    submittedBy: text,
  }),
);

/** That an attempt was started. */
export const started = Type.Object({
  at: milliseconds,
  node: nodeId,
  pid: Type.Integer(),
  worker: text,
  typeDigest: text,
  timeoutMs: milliseconds,
  typeEnvironment: namedTexts,
});

/** Who votes on a task, epoch after epoch. */
export const chain = Type.Immutable(Type.Array(Type.Object({ voters, init: value })));

/** All that is known of a task. */
export const taskRecord = compiledOnce(
  Type.Object({
    id: taskId,
    origin: nodeId,
    boot: count,
    seq: count,
    createdAt: milliseconds,
    fast: Type.Optional(nodeId),
    chain,
    decided: Type.Object({ epoch: count, value, spec }),
    started: byAttempt(started),
    ended: byAttempt(outcome),
    late: byAttempt(outcome),
    removed: Type.Boolean(),
    forced: Type.Boolean(),
    retryOf: Type.Optional(taskId),
    imported: Type.Optional(Type.Object({ at: milliseconds, node: nodeId, names: namedTexts })),
    checkpoint: Type.Optional(Type.Object({ attempt: count, number: count, text })),
  }),
);
