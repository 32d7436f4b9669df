import { Type } from "typebox";

import type { Route } from "../rest/route.ts";
import { exampleId, IdParams } from "./shared.ts";
import { Task } from "./task.ts";

const stream = Type.Enum(["stdout", "stderr"]);

const LogPiece = Type.Union([
  Type.Object({
    kind: Type.Enum(["bytes"]),
    stream,
    data: Type.String({ description: "In base64.", examples: ["ZnJvZ3MgPSA1Cg=="] }),
  }),
  Type.Object({ kind: Type.Enum(["cut"]), stream, sizeBytes: Type.Integer() }),
]);

const { state, reason, cause, exitCode, signal, result } = Task.properties;

const PackItem = Type.Object({
  index: Type.Integer(),
  item: Type.String({ description: "Masked like the item of a member.", examples: ["oak"] }),
  row: Type.Optional(
    Type.Record(Type.String(), Type.String(), { description: "Its own variables, masked." }),
  ),
  task: Type.String({ description: "The id of the pack that runs it.", examples: [exampleId] }),
  state,
  reason,
  cause,
  exitCode,
  signal,
  result,
  attempt: Task.properties.attempt,
  startedAt: Type.Optional(Type.String({ description: "An estimate, only while it runs." })),
  durationMs: Type.Union([Type.Number(), Type.Null()], { description: "Of its last attempt." }),
  hasInputs: Type.Boolean({
    description: "Its pack has uploads or inputs, which only the item's own tarball includes.",
  }),
  log: Type.Optional(
    Type.Array(LogPiece, { description: "If it is absent, read the log with `item`." }),
  ),
});

export const listItems = {
  method: "GET",
  path: "/task/:id/items",
  scope: "read",
  isForRestricted: true,
  summary: "List the items of a pack. Any other task has none.",
  params: IdParams,
  query: Type.Object(
    {
      logs: Type.Optional(
        Type.Boolean({ description: "Include the small logs of the items that have ended." }),
      ),
    },
    { additionalProperties: false },
  ),
  answers: { 200: Type.Array(PackItem) },
  errors: ["NODE_AWAY", "FILES_GONE"],
} as const satisfies Route;
