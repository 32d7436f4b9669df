import Type from "typebox";

/** The same in a type, a step and a schedule. `readGpuKeys` checks the first two. */
export const gpuKeys = {
  gpu_memory: Type.Optional(
    Type.Unsafe<number | string>({
      type: ["number", "string"],
      description:
        'The least memory of each GPU, such as "20GB". Implies one GPU. Default: any size.',
    }),
  ),
  gpu_model: Type.Optional(
    Type.Array(Type.String(), {
      description:
        'The GPU models to choose from, such as ["h100", "l40s"]. Implies one GPU. Default: any model.',
    }),
  ),
  preemptible: Type.Optional(
    Type.Boolean({
      description:
        "A task may be stopped for an ordinary one, and is safe to start again. Default: false.",
    }),
  ),
};
