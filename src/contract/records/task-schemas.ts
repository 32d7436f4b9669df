import Type, { type TSchema } from "typebox";

import type { NodeId } from "../../core/ids.ts";
import { compiledOnce } from "../schema/compiled-once.ts";
import { named } from "./named-schemas.ts";
import {
  cause,
  count,
  milliseconds,
  namedTexts,
  nodeId,
  taskId,
  text,
  texts,
  voters,
} from "./spec-schemas.ts";
import { taskSpec } from "./task-spec-schema.ts";

// Task schemas shared by the store and the wire protocol: do not rename their fields. Unknown
// fields are accepted and preserved, because a newer version may have written them.

/** A map keyed by attempt number. The keys are encoded as strings, as in JavaScript objects. */
export function byAttempt<T extends TSchema>(schema: T) {
  return Type.Record(Type.Integer(), schema);
}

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
  cause: Type.Optional(cause),
  result: Type.Optional(namedTexts),
  outputs: Type.Optional(Type.Object({ sha256: text, sizeBytes: count })),
  changedFiles: Type.Optional(namedTexts),
  isKilled: Type.Optional(Type.Literal(true)),
  wroteNoFiles: Type.Optional(Type.Literal(true)),
  unwrittenBytes: Type.Optional(count),
  usage: Type.Optional(Type.Object({ cpuMs: count, memoryBytesPeak: count })),
  pack: Type.Optional(
    Type.Object({
      items: text,
      itemUs: Type.Optional(count),
      results: Type.Optional(Type.Object({ sha256: text, sizeBytes: count })),
    }),
  ),
});

const savedTree = Type.Optional(
  Type.Object({ sha256: text, sizeBytes: count, isKept: Type.Optional(Type.Literal(true)) }),
);

const checkpoint = Type.Object({
  attempt: count,
  number: count,
  text,
  tree: savedTree,
  previous: savedTree,
  shared: savedTree,
  unsaved: Type.Optional(
    Type.Object({ id: taskId, attempt: count, node: nodeId, at: milliseconds, workMs: count }),
  ),
});

const cleanupOrder = compiledOnce(
  Type.Object({
    origin: nodeId,
    boot: count,
    seq: count,
    createdAt: milliseconds,
    voters,
    attempt: count,
    node: nodeId,
    nodeName: text,
    outcome,
    checkpoint: Type.Optional(checkpoint),
  }),
);

const valueBase = {
  seq: count,
  // Attempts started.
  n: count,
  // Attempts that ended and were retried.
  ended: Type.Optional(count),
  // Those of them that were preempted.
  preempted: Type.Optional(count),
  // Revision of the spec.
  rev: count,
  specHash: text,
  // Ids of the latest edits, for deduplication.
  ops: texts,
};

const openValue = Type.Object({
  phase: Type.Literal("OPEN"),
  ...valueBase,
  paused: Type.Boolean(),
  restored: Type.Optional(Type.Enum(["active", "paused"])),
  notBefore: Type.Optional(milliseconds),
  cleanup: Type.Optional(cleanupOrder),
});

const claimedValue = Type.Object({
  phase: Type.Literal("CLAIMED"),
  ...valueBase,
  owner: nodeId,
  // Cancel requested.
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
  cleanup: Type.Optional(cleanupOrder),
});

// Reconfiguration: the register continues in the next epoch with the voters `to`.
const movedValue = Type.Object({
  phase: Type.Literal("MOVED"),
  ...valueBase,
  to: voters,
  // The next epoch's initial value.
  carry: Type.Union([openValue, claimedValue]),
});

/** The value of a task's register. */
export const value = compiledOnce(Type.Union([openValue, claimedValue, closedValue, movedValue]));

/** A proposal number. `node` is empty in the initial ballot. */
export const ballot = Type.Object({
  round: count,
  node: Type.Unsafe<NodeId | "">(Type.String()),
  boot: count,
});

export const spec = compiledOnce(
  Type.Object({ ...taskSpec.properties, named: Type.Optional(named) }),
);

/** The start of an attempt. */
export const started = Type.Object({
  at: milliseconds,
  node: nodeId,
  pid: Type.Integer(),
  worker: text,
  typeDigest: text,
  timeoutMs: milliseconds,
  typeEnvironment: namedTexts,
  image: Type.Optional(text),
  ports: Type.Optional(Type.Record(text, count)),
  gpus: Type.Optional(texts),
});

/** Configuration history: the voters and the initial value of each epoch. */
export const chain = Type.Immutable(
  Type.Array(
    Type.Union([
      Type.Object({ voters, init: value }),
      // A summary of the oldest epochs.
      Type.Object({ epochs: count, voters, lastSingle: Type.Integer() }),
    ]),
  ),
);

export const taskRecord = compiledOnce(
  Type.Object({
    id: taskId,
    // The node that accepted the task; `boot` and `seq` are its counters at that time.
    origin: nodeId,
    boot: count,
    seq: count,
    createdAt: milliseconds,
    // Fast-path proposer: the only node that may use the round-0 ballot.
    fast: Type.Optional(nodeId),
    chain,
    decided: Type.Object({ epoch: count, value, spec }),
    started: byAttempt(started),
    ended: byAttempt(outcome),
    // Late outcomes: reported after the task was closed as lost or skipped.
    late: byAttempt(outcome),
    // Tombstone: a user deleted the task.
    removed: Type.Boolean(),
    // An operator abandoned the task with `--force`.
    forced: Type.Boolean(),
    saving: Type.Optional(count),
    isReplaced: Type.Optional(Type.Literal(true)),
    unprepared: Type.Optional(
      Type.Object({
        attempt: count,
        nodes: Type.Immutable(
          Type.Array(Type.Object({ node: nodeId, cause: text, text, count, at: milliseconds })),
        ),
      }),
    ),
    namedFiles: Type.Optional(Type.Object({ attempt: count, stamps: namedTexts, used: texts })),
    job: Type.Optional(
      Type.Object({
        attempt: count,
        change: count,
        id: text,
        status: text,
        state: Type.Optional(text),
        wallSeconds: Type.Optional(count),
      }),
    ),
    preemption: Type.Optional(
      Type.Object({ attempt: count, by: taskId, drain: Type.Optional(text) }),
    ),
    retryOf: Type.Optional(taskId),
    ready: Type.Optional(Type.Object({ attempt: count, boot: count })),
    takeover: Type.Optional(count),
    imported: Type.Optional(
      Type.Object({
        at: milliseconds,
        node: nodeId,
        names: namedTexts,
        isRestored: Type.Optional(Type.Literal(true)),
      }),
    ),
    checkpoint: Type.Optional(checkpoint),
  }),
);
