import { Type } from "typebox";

import { containerRuntimes } from "../../core/driver/choice.ts";

/** The `[container]` table of a node's config. */
export const containerConfigSchema = Type.Object(
  {
    runtime: Type.Optional(
      Type.Enum([...containerRuntimes], {
        description: "The runtime for tasks that name none, if the node has it.",
        unset: "podman, else docker, else Apptainer",
      }),
    ),
    mounts: Type.Optional(
      Type.Array(Type.String({ holds: "path" }), {
        description: "The host paths that tasks may mount, with everything below them.",
        unset: "none",
      }),
    ),
  },
  {
    additionalProperties: false,
    description: "Settings for tasks that run in [containers](containers.md).",
    unset: "the defaults below",
  },
);
