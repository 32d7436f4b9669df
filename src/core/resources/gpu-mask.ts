// Keeps tasks on the GPUs that their node may use.
//
// On AMD, the masks stack. ROCR_VISIBLE_DEVICES applies first and renumbers the GPUs. Within it,
// HIP reads HIP_VISIBLE_DEVICES or else CUDA_VISIBLE_DEVICES, and OpenCL reads GPU_DEVICE_ORDINAL.
// Only ROCr's variable hides all GPUs if it is empty. The others then count as unset.

type Variables = Readonly<Record<string, string>>;

export interface GpuMask {
  /** The node's GPU variables. On AMD, `CUDA_VISIBLE_DEVICES` stands for all inner masks. */
  readonly variables: Variables;
  readonly isAmd: boolean;
}

const noMask: GpuMask = { variables: {}, isAmd: false };

/** The variables with which NVIDIA's, AMD's and Intel's runtimes hide and number GPUs. */
export const gpuVariableNames: readonly string[] = [
  "CUDA_VISIBLE_DEVICES",
  "CUDA_DEVICE_ORDER",
  "NVIDIA_VISIBLE_DEVICES",
  "ROCR_VISIBLE_DEVICES",
  "HIP_VISIBLE_DEVICES",
  "GPU_DEVICE_ORDINAL",
  "ZE_AFFINITY_MASK",
  "ZE_FLAT_DEVICE_HIERARCHY",
  "ONEAPI_DEVICE_SELECTOR",
];

export function isGpuVariable(name: string): boolean {
  return gpuVariableNames.includes(name);
}

/** An index, or the UUID of a GPU or a MIG instance. */
export function isGpuId(text: string): boolean {
  return /^(?:\d+|(?:GPU|MIG)-[\w/-]+)$/.test(text);
}

/**
 * A task's variables, with its reserved GPUs or else the node's mask. A task without a reservation
 * may choose among the node's GPUs.
 */
export function withGpus(
  given: Variables,
  reserved: readonly string[] | undefined,
  { variables: mask, isAmd }: GpuMask = noMask,
): Variables {
  const wanted = (isAmd && given["HIP_VISIBLE_DEVICES"]) || given["CUDA_VISIBLE_DEVICES"];
  const chosen = reserved?.join(",") ?? narrowed(mask["CUDA_VISIBLE_DEVICES"], wanted);
  const { ROCR_VISIBLE_DEVICES: ownOuter, ...others } = given;
  if (chosen === undefined) {
    const outer = narrowed(mask["ROCR_VISIBLE_DEVICES"], ownOuter);
    return { ...given, ...mask, ...(outer !== undefined && { ROCR_VISIBLE_DEVICES: outer }) };
  }
  // An outer mask of the task's own would make the same numbers mean other GPUs.
  if (isAmd) return { ...others, ...mask, ...amdVariables(chosen) };
  // The numbers are those of `nvidia-smi`, unless the node's mask came with another order.
  const order = "CUDA_VISIBLE_DEVICES" in mask ? mask["CUDA_DEVICE_ORDER"] : undefined;
  return {
    ...given,
    ...mask,
    CUDA_VISIBLE_DEVICES: chosen,
    CUDA_DEVICE_ORDER: order ?? "PCI_BUS_ID",
  };
}

/** Whether a task without a reservation sets a mask of its own, and its node allows that mask. */
export function choosesGpus(given: Variables, mask: GpuMask = noMask): boolean {
  const names = mask.isAmd ? Object.keys(amdVariables("")) : ["CUDA_VISIBLE_DEVICES"];
  const allowed = withGpus(given, undefined, mask);
  return names.some((name) => name in given && [given[name], ""].includes(allowed[name]));
}

/** The task's list if it names no GPU beyond the node's, and otherwise the node's. */
function narrowed(allowed: string | undefined, wanted: string | undefined): string | undefined {
  if (allowed === undefined || wanted === undefined) return allowed;
  if (wanted === "" || wanted === "-1") return "";
  const ids = allowed.split(",");
  return wanted.split(",").every((id) => ids.includes(id)) ? wanted : allowed;
}

function amdVariables(chosen: string): Variables {
  return {
    CUDA_VISIBLE_DEVICES: chosen,
    HIP_VISIBLE_DEVICES: chosen,
    GPU_DEVICE_ORDINAL: chosen,
    ...(chosen === "" && { ROCR_VISIBLE_DEVICES: "" }),
  };
}

export function idsIn(mask: string | undefined): readonly string[] | undefined {
  const ids = mask?.split(",").map((id) => id.trim());
  return ids && [...new Set(whileValid(ids, isGpuId))];
}

/** The runtimes ignore the first invalid entry and all that follow, so `-1` hides every GPU. */
export function whileValid(
  ids: readonly string[],
  isValid: (id: string) => boolean,
): readonly string[] {
  const end = ids.findIndex((id) => !isValid(id));
  return end < 0 ? ids : ids.slice(0, end);
}
