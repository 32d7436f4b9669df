import { Type } from "typebox";

import { readGpuMemory, readGpuModels } from "../../core/resources/gpu-options.ts";
import { invalid } from "../schema/text-checks.ts";

function refusing(field: string, given: unknown) {
  return (advice: string): never => {
    throw invalid(field, `${field} is ${JSON.stringify(given).slice(0, 80)}; ${advice}.`);
  };
}

/** Rows of the table in `user-fields.ts`. */
export const gpuFields = {
  gpuMemory: {
    field: "gpuMemory",
    body: Type.Union([Type.Number(), Type.String()], { examples: ["20GB"] }),
    description:
      'Run only on GPUs with at least this much memory: bytes, or a size such as "20GB". Implies one GPU. Overrides the type\'s; 0 accepts any size.',
    onNull: "accepts any size",
    view: Type.Union([Type.Number(), Type.Null()], {
      description: "The least memory of each of its GPUs, in bytes.",
    }),
    parse: (given: number | string) => readGpuMemory(given, refusing("gpuMemory", given)),
  },
  gpuModel: {
    field: "gpuModel",
    body: Type.Union([Type.Unsafe<readonly string[]>(Type.Array(Type.String())), Type.String()], {
      examples: [["h100", "l40s"]],
    }),
    description:
      "Run only on GPUs of one of these models: a list, or names separated by commas. Implies one GPU. Replaces the type's; an empty list accepts any model.",
    onNull: "accepts any model",
    view: Type.Unsafe<readonly string[]>(
      Type.Array(Type.String(), {
        description: "The GPU models that it accepts. Empty for any.",
        examples: [[]],
      }),
    ),
    parse: (given: string | readonly string[]) => readGpuModels(given, refusing("gpuModel", given)),
  },
  preemptible: {
    field: "preemptible",
    body: Type.Boolean(),
    description:
      "The task may be stopped for an ordinary task, and is safe to start again. It does not count toward `gpus_per_owner`. Overrides the type's.",
    view: Type.Boolean({ description: "It may be stopped for an ordinary task, and start again." }),
    parse: (given: boolean) => given,
  },
} as const;
