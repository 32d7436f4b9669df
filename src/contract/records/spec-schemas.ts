import Type from "typebox";

import type { TaskCause } from "../../core/causes.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { type DataTree, dataTreePattern } from "../../core/spec/data-use.ts";

// The parts of a task's spec, as stored and sent: do not rename their fields.

export const nodeId = Type.Unsafe<NodeId>(Type.String({ minLength: 1 }));

export const taskId = Type.Unsafe<TaskId>(Type.String({ minLength: 1 }));

export const count = Type.Integer({ minimum: 0 });

/** Unix milliseconds, or a duration in milliseconds. */
export const milliseconds = Type.Number();

export const text = Type.String();

/** Any text, because a later release may add causes. */
export const cause = Type.Unsafe<TaskCause>(text);

export const texts = Type.Immutable(Type.Array(text));

export const voters = Type.Immutable(Type.Array(nodeId));

export const namedTexts = Type.Record(text, text);

export const resources = Type.Record(text, count);

export const localDirectory = Type.Object({ path: text, node: nodeId, id: text });

export const gitState = Type.Object({ commit: text, isModified: Type.Optional(Type.Boolean()) });

export const fileReference = Type.Object({
  path: text,
  sha256: text,
  sizeBytes: count,
  unpack: Type.Optional(Type.Literal(true)),
  executable: Type.Optional(Type.Literal(true)),
  private: Type.Optional(Type.Literal(true)),
  modifiedAt: Type.Optional(milliseconds),
  isTimes: Type.Optional(Type.Literal(true)),
  git: Type.Optional(gitState),
  isList: Type.Optional(Type.Literal(true)),
  slice: Type.Optional(Type.Immutable(Type.Tuple([count, count]))),
  isEnvironment: Type.Optional(Type.Literal(true)),
  secret: Type.Optional(text),
  directory: Type.Optional(localDirectory),
  author: Type.Optional(
    Type.Object({
      owner: text,
      isAdmin: Type.Optional(Type.Literal(true)),
      maxPriority: Type.Optional(Type.Integer()),
    }),
  ),
});

export const dataTree = Type.Unsafe<DataTree>(Type.String({ pattern: dataTreePattern }));

export const dataUses = Type.Immutable(
  Type.Array(
    Type.Object({
      name: text,
      version: Type.Optional(count),
      path: text,
      tree: Type.Optional(dataTree),
      chosenBy: Type.Optional(Type.Union([Type.Literal("newest"), Type.Literal("retry")])),
    }),
  ),
);

export const userFields = Type.Object({
  name: Type.Optional(text),
  labels: Type.Optional(namedTexts),
  priority: Type.Integer(),
  notBefore: Type.Optional(milliseconds),
  expires: Type.Optional(milliseconds),
  timeoutMs: Type.Optional(milliseconds),
  onLost: Type.Union([Type.Literal("hold"), Type.Literal("rerun"), Type.Literal("skip")]),
  retries: Type.Optional(count),
  cwd: Type.Optional(text),
  stdin: Type.Optional(text),
  tty: Type.Optional(Type.Boolean()),
  interactive: Type.Optional(Type.Boolean()),
  here: Type.Optional(Type.Boolean()),
  ports: Type.Optional(texts),
  notify: Type.Optional(
    Type.Object({
      on: texts,
      to: texts,
      overdueMs: Type.Optional(milliseconds),
      afterFailures: Type.Optional(count),
    }),
  ),
  outputs: Type.Optional(texts),
  killGraceMs: Type.Optional(milliseconds),
  checkpointPaths: Type.Optional(texts),
  data: Type.Optional(dataUses),
  resources: Type.Optional(resources),
  oomPolicy: Type.Optional(Type.Union([Type.Literal("kill"), Type.Literal("continue")])),
  gpuMemory: Type.Optional(count),
  gpuModel: Type.Optional(texts),
  preemptible: Type.Optional(Type.Boolean()),
  pool: Type.Optional(text),
  driver: Type.Optional(text),
  image: Type.Optional(text),
  driverOptions: Type.Optional(namedTexts),
});
