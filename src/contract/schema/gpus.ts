import { Type } from "typebox";

import { gpuStates } from "../../core/gpu/view.ts";
import { orNull } from "./or-null.ts";

const bytes = Type.Integer({ examples: [8_000_000_000] });

const task = Type.Object({
  id: Type.String(),
  name: Type.String({
    description: "The task's or its group's name, or else its type.",
    examples: ["train"],
  }),
  owner: Type.String({ examples: ["ada"] }),
  preemptible: Type.Boolean(),
  share: Type.Number({
    description: "The part of the card that it has reserved, or 0 if it only uses the card.",
    examples: [1],
  }),
  memoryBytes: orNull(bytes, "Its memory on this card."),
});

const other = Type.Object({
  pid: orNull(Type.Integer(), "Null for memory that `nvidia-smi` lists for no process."),
  user: orNull(Type.String({ examples: ["ada"] }), "Null if the node cannot see the process."),
  program: orNull(Type.String({ examples: ["python"] }), "Without directory and arguments."),
  memoryBytes: orNull(bytes, "Null on WSL2."),
});

export const gpuSchema = Type.Object(
  {
    node: Type.String({ examples: ["rabbit"] }),
    id: Type.String({ description: "Its index or UUID on that node.", examples: ["0"] }),
    state: Type.Enum(gpuStates, {
      description:
        "`outside`: in use without a reservation, and chosen last. `busy`: that use has reached `gpu_busy_memory`. No task gets a `busy` or `broken` card.",
    }),
    model: orNull(
      Type.String({ examples: ["NVIDIA L40S"] }),
      "Null for another make. For a MIG instance, it ends with the profile.",
    ),
    load: orNull(Type.Integer({ examples: [97] }), "In percent."),
    memoryBytes: orNull(bytes, "The memory in use."),
    memoryBytesTotal: orNull(bytes, "The size of its memory."),
    idleMs: orNull(Type.Integer(), "Null unless it is reserved and has long been idle."),
    keptFor: Type.Optional(
      Type.String({
        description: "The id of the waiting task for which the node keeps this unreserved card.",
      }),
    ),
    isDivided: Type.Optional(
      Type.Boolean({ description: "MIG divides the card, but the node offers it as one GPU." }),
    ),
    isStale: Type.Optional(
      Type.Boolean({
        description:
          "`nvidia-smi` has not answered yet, so `state` is old and the figures are null. Ask again.",
      }),
    ),
    tasks: Type.Immutable(Type.Array(task)),
    others: Type.Immutable(
      Type.Array(other, { description: "The largest programs outside Blanket, except a desktop." }),
    ),
  },
  { title: "Gpu" },
);

export const gpuNodeSchema = Type.Object({
  name: Type.String({ examples: ["rabbit"] }),
  problem: orNull(Type.String(), "Why the node cannot watch or use some of its cards."),
  busyMemoryBytes: orNull(bytes, "Its `gpu_busy_memory`."),
  readingMs: Type.Optional(
    Type.Integer({ description: "How long `nvidia-smi` last took, if it was a second or more." }),
  ),
});

export const taskGpuSchema = Type.Object(
  {
    task: Type.String({ description: "The id of the task that has reserved the card." }),
    attempt: Type.Integer({ examples: [1] }),
    id: gpuSchema.properties.id,
    model: Type.Optional(Type.String({ examples: ["NVIDIA L40S"] })),
    load: Type.Optional(
      Type.Number({ description: "Of the whole card, in percent.", examples: [97] }),
    ),
    memoryBytes: Type.Optional(
      Type.Integer({ description: "The task's memory on this card.", examples: [2_000_000_000] }),
    ),
    memoryBytesTotal: Type.Optional(bytes),
    idleMs: Type.Optional(Type.Integer({ description: "Set if the card has long been idle." })),
  },
  { title: "TaskGpu" },
);
