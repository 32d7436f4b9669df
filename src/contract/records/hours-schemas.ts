import Type from "typebox";

import { listOf } from "../schema/list-of.ts";
import { count, milliseconds, nodeId, taskId, text } from "./spec-schemas.ts";

/** Daily totals, as stored and as replicated to other nodes. */
export const sheet = Type.Object({
  id: taskId,
  version: count,
  day: count,
  createdOn: count,
  owners: listOf(text),
  cpuMs: listOf(milliseconds),
  gpuMs: listOf(milliseconds),
  gap: Type.Optional(Type.Object({ cause: text, node: text, firstDay: count, lastDay: count })),
});

const rate = { owner: text, cpus: Type.Number(), gpus: Type.Number() };

export const charge = Type.Object({ ...rate, node: nodeId });

export const span = Type.Object({ ...rate, from: milliseconds, to: milliseconds });
