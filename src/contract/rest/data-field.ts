import { Type } from "typebox";

import { limits } from "../../core/limits.ts";
import { parseDataUse } from "../../core/spec/data-use.ts";

export const dataField = {
  field: "data",
  body: Type.Unsafe<readonly string[]>(
    Type.Array(Type.String(), { maxItems: limits.dataUsesMax, examples: [[]] }),
  ),
  description:
    "The data sets that the command reads, each as `NAME[@VERSION][:PATH]`. Without a version, it gets the newest. One replaces that of the type with the same path.",
  onNull: "removes all",
  view: Type.Unsafe<readonly string[]>(
    Type.Array(Type.String(), {
      description: "The data sets that the command reads, each as `NAME@VERSION[:PATH]`.",
      examples: [["cats@3"]],
    }),
  ),
  parse: (given: readonly string[]) => [...new Set(given)].map(parseDataUse),
} as const;
