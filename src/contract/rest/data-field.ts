import { Type } from "typebox";

import { limits } from "../../core/limits.ts";
import { parseDataUses } from "../../core/spec/data-use.ts";

export const dataField = {
  field: "data",
  body: Type.Unsafe<readonly string[]>(
    Type.Array(Type.String(), { maxItems: limits.dataUsesMax, examples: [[]] }),
  ),
  description:
    "The data sets that the command reads, each as `NAME[@VERSION][:PATH]`. Without a version, it gets the newest. Each replaces the one with the same path in the type, or in the task that is edited. An empty list, or an empty text in it, also drops their others.",
  onNull: "removes all",
  view: Type.Unsafe<readonly string[]>(
    Type.Array(Type.String(), {
      description: "The data sets that the command reads, each as `NAME@VERSION[:PATH]`.",
      examples: [["cats@3"]],
    }),
  ),
  parse: parseDataUses,
} as const;
