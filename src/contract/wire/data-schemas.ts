// The requests and responses about data sets between nodes.

import Type from "typebox";

import { count, dataTree, nodeId, taskId, text } from "../records/spec-schemas.ts";
import { accessToken } from "../records/token-schema.ts";
import { listOf } from "../schema/list-of.ts";

const { scope, own, account } = accessToken.properties;

export const keepData = Type.Object({
  kind: Type.Literal("keep-data"),
  tree: dataTree,
  manifest: Type.Object({ sha256: text, sizeBytes: count }),
  sources: listOf(nodeId),
});

export const keepingData = Type.Object({
  kind: Type.Literal("keeping-data"),
  state: Type.Enum(["whole", "fetching", "stalled"]),
  missingBytes: count,
});

export const importData = Type.Object({
  kind: Type.Literal("import-data"),
  order: Type.Object({
    actor: Type.Object({
      owner: text,
      scope: Type.Optional(scope),
      own,
      account,
      task: Type.Optional(taskId),
    }),
    name: text,
    shared: Type.Boolean(),
    id: taskId,
    attempt: count,
    path: text,
    dataPaths: listOf(text),
  }),
});

const version = Type.Object({
  name: text,
  version: count,
  digest: text,
  files: count,
  bytes: count,
  createdAt: text,
  createdBy: text,
  keepers: listOf(text),
  nodes: listOf(text),
});

export const importingData = Type.Object({
  kind: Type.Literal("importing-data"),
  put: Type.Union([
    Type.Object({ state: Type.Literal("preparing") }),
    Type.Object({ state: Type.Literal("copying"), node: text, missingBytes: count }),
    Type.Object({
      state: Type.Literal("done"),
      version,
      created: Type.Boolean(),
      warnings: listOf(text),
    }),
  ]),
});
