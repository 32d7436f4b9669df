import Type, { type Static } from "typebox";

import type { NamedValues } from "../../core/named/values.ts";
import { catchUpPolicies, overlapPolicies } from "../../core/spec/schedule-definition.ts";
import type { NamedHeader } from "../../core/spec/spec.ts";
import { listOf } from "../schema/list-of.ts";
import type { Agrees } from "../schema/type-equality.ts";
import {
  count,
  dataTree,
  fileReference,
  milliseconds,
  namedTexts,
  nodeId,
  taskId,
  text,
  texts,
  userFields,
  voters,
} from "./spec-schemas.ts";
import { taskSpec } from "./task-spec-schema.ts";

// The values of named records, as stored and sent: do not rename their fields.

const changed = { updatedAt: milliseconds, updatedBy: text };
const flag = Type.Optional(Type.Literal(true));
const range = { from: milliseconds, to: milliseconds };

const secret = Type.Object({ value: Type.Object({ keyId: text, data: text }), ...changed });

const scheduleDefinition = Type.Object({
  title: Type.Optional(text),
  when: text,
  timezone: text,
  task: Type.Object({
    type: text,
    environment: namedTexts,
    tags: texts,
    files: listOf(fileReference),
    gang: Type.Optional(count),
    ...Type.Partial(Type.Omit(userFields, ["notBefore", "expires"])).properties,
  }),
  overlap: Type.Enum([...overlapPolicies]),
  catchUp: Type.Enum([...catchUpPolicies]),
  catchUpWindowMs: milliseconds,
  jitterMs: milliseconds,
  startAt: Type.Optional(milliseconds),
  endAt: Type.Optional(milliseconds),
  nodes: Type.Optional(Type.Union([count, Type.Literal("all")])),
  keepRuns: count,
  keepRunsChosen: flag,
  source: Type.Optional(text),
});

const outbox = Type.Object({
  origin: nodeId,
  boot: count,
  createdAt: milliseconds,
  voters,
  spec: taskSpec,
  failure: Type.Optional(text),
  runs: listOf(
    Type.Object({
      seq: count,
      scheduledAt: milliseconds,
      notBefore: Type.Optional(milliseconds),
      node: Type.Optional(text),
      fast: Type.Optional(nodeId),
    }),
  ),
});

const schedule = Type.Object({
  definition: scheduleDefinition,
  paused: Type.Boolean(),
  isRestored: flag,
  goneFrom: Type.Optional(text),
  anchor: milliseconds,
  createdAt: milliseconds,
  ...changed,
  owner: Type.Optional(text),
  rights: taskSpec.properties.rights,
  account: taskSpec.properties.account,
  asTaskUser: taskSpec.properties.asTaskUser,
  changedBy: Type.Optional(texts),
  cursor: Type.Object({ wall: milliseconds, isRepeat: flag }),
  queue: listOf(milliseconds),
  isReplacing: flag,
  outbox: Type.Optional(outbox),
  lastRuns: listOf(taskId),
  firedAt: Type.Optional(milliseconds),
  retryingUntil: Type.Optional(milliseconds),
  retriedRuns: Type.Optional(listOf(taskId)),
  fault: Type.Optional(Type.Object({ cause: Type.Enum(["refused", "missed"]), reason: text })),
  notify: taskSpec.properties.notify,
  gap: Type.Optional(Type.Object(range)),
  lastSuccessAt: Type.Optional(milliseconds),
  skipped: listOf(
    Type.Object({
      kind: Type.Enum(["skipped", "missed"]),
      ...range,
      count,
      isEstimate: flag,
      reason: text,
      cause: Type.Optional(text),
      notify: Type.Optional(Type.Object({ to: texts, at: milliseconds, revision: count })),
    }),
  ),
  backfilled: listOf(Type.Object(range)),
  boots: Type.Optional(namedTexts),
  instances: Type.Optional(
    listOf(
      Type.Object({
        node: Type.Optional(text),
        waits: count,
        run: Type.Optional(Type.Object({ origin: nodeId, boot: count, seq: count })),
        dueAt: Type.Optional(milliseconds),
      }),
    ),
  ),
});

const type = Type.Object({
  toml: text,
  includes: listOf(fileReference),
  source: Type.Optional(text),
  ...changed,
});

const pool = Type.Object({
  limit: Type.Optional(count),
  permits: listOf(
    Type.Immutable(Type.Tuple([taskId, milliseconds, count, count, text, count, milliseconds])),
  ),
  starts: listOf(Type.Immutable(Type.Tuple([text, milliseconds, count, milliseconds]))),
});

const restore = Type.Object({
  backupAt: milliseconds,
  phase: Type.Enum(["loading", "paused", "resumed"]),
});

const accounts = Type.Object({
  epoch: count,
  isLifted: flag,
  exposedGeneration: Type.Optional(count),
});

const dataSet = Type.Object({
  last: count,
  owner: Type.Optional(text),
  account: Type.Optional(text),
  isShared: flag,
  isRestored: flag,
  removedAt: Type.Optional(milliseconds),
});

export const dataVersion = Type.Object({
  name: text,
  version: count,
  tree: dataTree,
  manifest: Type.Object({ sha256: text, sizeBytes: count }),
  files: count,
  bytes: count,
  account: Type.Optional(text),
  createdAt: milliseconds,
  createdBy: text,
  putBy: Type.Optional(listOf(text)),
  keepers: listOf(nodeId),
  damage: Type.Optional(listOf(Type.Object({ node: nodeId, ...range, path: text }))),
});

const values = Type.Object({
  secret,
  schedule,
  type,
  pool,
  pause: Type.Object(changed),
  restore,
  accounts,
  "data-set": dataSet,
  "data-version": dataVersion,
  "unfinished-paths": listOf(
    Type.Object({ pathHash: text, account: Type.Optional(text), finishedAt: milliseconds }),
  ),
});

/**
 * Its static type is `never`, so that the build fails, if these schemas and core's types differ.
 */
export const named = Type.Unsafe<
  Agrees<Static<typeof values>, NamedValues> extends true ? NamedHeader : never
>(
  Type.Object({
    kind: text,
    name: text,
    ...Type.Partial(values).properties,
    always: Type.Optional(schedule),
    personal: Type.Optional(schedule),
  }),
);
