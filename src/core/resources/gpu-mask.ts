/** The variables with which NVIDIA's, AMD's and Intel's runtimes hide and number GPUs. */
const gpuVariableNames: readonly string[] = [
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
