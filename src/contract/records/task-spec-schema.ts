import Type from "typebox";

import { groupFields } from "./group-schemas.ts";
import {
  count,
  fileReference,
  gitState,
  milliseconds,
  namedTexts,
  text,
  texts,
  userFields,
  nodeId,
  taskId,
  localDirectory,
} from "./spec-schemas.ts";
import { rights } from "./token-schema.ts";

export const retryPolicy = Type.Object({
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
  withinMs: Type.Optional(milliseconds),
  memoryPercent: Type.Optional(count),
});

/** A task's spec, as stored and sent: do not rename its fields. */
export const taskSpec = Type.Object({
  type: text,
  environment: namedTexts,
  tags: texts,
  key: Type.Optional(text),
  // Request fingerprint: detects reuse of an idempotency key with different fields.
  givenHash: Type.Optional(text),
  nonce: Type.Optional(text),
  ...userFields.properties,
  requires: Type.Optional(texts),
  retry: retryPolicy,
  grownAfter: Type.Optional(count),
  concurrency: Type.Optional(
    Type.Object({
      pool: text,
      limit: Type.Optional(count),
      rate: Type.Optional(Type.Object({ count, periodMs: count })),
      per: Type.Optional(text),
      perDefault: Type.Optional(text),
    }),
  ),
  files: Type.Immutable(Type.Array(fileReference)),
  retention: Type.Optional(
    Type.Object({
      successMs: Type.Optional(milliseconds),
      errorMs: Type.Optional(milliseconds),
      keep: Type.Optional(Type.Union([Type.Literal("nothing"), Type.Literal("archive")])),
      copies: Type.Optional(count),
    }),
  ),
  submittedBy: text,
  owner: Type.Optional(text),
  submittedFrom: Type.Optional(taskId),
  isFromRun: Type.Optional(Type.Literal(true)),
  directory: Type.Optional(localDirectory),
  cwdGit: Type.Optional(Type.Object({ ...gitState.properties, path: text })),
  rights: Type.Optional(rights),
  timeoutMsMax: Type.Optional(Type.Integer({ minimum: 1 })),
  account: Type.Optional(text),
  asTaskUser: Type.Optional(Type.Literal(true)),
  changedBy: Type.Optional(texts),
  editors: Type.Optional(texts),
  schedule: Type.Optional(Type.Object({ name: text, at: milliseconds })),
  isManualRun: Type.Optional(Type.Literal(true)),
  templateHash: Type.Optional(Type.String()),
  startBy: Type.Optional(milliseconds),
  hours: Type.Optional(Type.Object({ from: count, to: count, timezone: text })),
  cleanup: Type.Optional(Type.Object({ fromCheckpoint: Type.Boolean() })),
  cleanupOf: Type.Optional(
    Type.Object({ id: taskId, createdAt: milliseconds, attempt: count, node: nodeId }),
  ),
  ...groupFields,
});
