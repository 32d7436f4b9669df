import { Type } from "typebox";

import { orNull } from "../schema/or-null.ts";
import { Rfc3339 } from "./shared.ts";

const node = Type.String({ description: "The node's name.", examples: ["rabbit"] });

const Blocker = Type.Object({
  id: Type.String(),
  name: orNull(Type.String({ examples: ["train"] }), "The task's or its group's name."),
  type: Type.String(),
  owner: Type.String({ examples: ["ada"] }),
  startedAt: orNull(Rfc3339, "Null until its command has started."),
  deadline: orNull(
    Rfc3339,
    "When it times out or must make way; null before its start, or without a time limit.",
  ),
});

export const KeptRoom = Type.Object(
  {
    task: Type.String({ description: "The id of the task, of its gang, or of a group's member." }),
    nodes: Type.Array(
      Type.Object({
        node,
        blockers: Type.Array(Blocker, {
          description:
            "The tasks in its way, by deadline. A restricted token sees only those of its types.",
        }),
      }),
    ),
    startsBy: orNull(
      Rfc3339,
      "The latest start, unless another task goes ahead, a timeout is extended or another node is chosen. Null if no bound is known.",
    ),
  },
  { description: "Present while nodes keep room for the task, and other tasks are in its way." },
);

export const KeptForOthers = Type.Array(
  Type.Object({
    node,
    task: orNull(Type.String(), "The id of the other task; null if the token cannot see it."),
    timeout: orNull(
      Type.Integer({ examples: [3_600] }),
      "A timeout in seconds with which this task could use the room.",
    ),
    preemptible: Type.Boolean({ description: "Whether it could do so as a preemptible task." }),
  }),
  { description: "The nodes on which the task fits, but which keep that room for another." },
);
