import { gpuShareKey, type Resources } from "../../../src/core/resources/resources.ts";
import type { Capacity } from "../../../src/core/resources/room.ts";
import type { RunRequest } from "../../../src/ports/runner.ts";

/** `requests` are those of all commands that run on one machine, whoever knows of them. */
export function capacityFault(
  capacity: Capacity,
  requests: readonly RunRequest[],
): string | undefined {
  const { cpus = 0, memory = 0 } = capacity.amounts;
  const sumOf = (limit: "milliCpus" | "memoryBytes"): number =>
    requests.reduce((sum, { limits }) => sum + (limits?.[limit] ?? 0), 0);
  if (sumOf("milliCpus") > cpus) return "its node is over its capacity of CPUs (I26)";
  if (sumOf("memoryBytes") > memory) return "its node is over its capacity of memory (I26)";
  const loadOf = (gpu: string): number =>
    requests
      .filter(({ environment }) => environment["CUDA_VISIBLE_DEVICES"]?.split(",").includes(gpu))
      .reduce((sum, { limits }) => sum + (limits?.pids ?? 1_000), 0);
  if (capacity.gpus.some((gpu) => loadOf(gpu) > 1_000))
    return "a GPU of its node is over its capacity (I26)";
  const isMisplaced = requests.some(
    ({ limits, environment }) =>
      limits?.pids !== undefined &&
      !capacity.gpus.includes(environment["CUDA_VISIBLE_DEVICES"] ?? ""),
  );
  return isMisplaced ? "a share is not on exactly one GPU (I26)" : undefined;
}

/** A run request does not have the share, so `pids` repeats it for the judge. */
export function gpuShare(thousandths: number): Resources {
  return { gpus: 1, [gpuShareKey]: thousandths, pids: thousandths };
}
