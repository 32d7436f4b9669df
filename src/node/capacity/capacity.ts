import { readFileSync } from "node:fs";
import { availableParallelism, cpus, totalmem } from "node:os";

import { orUndefined } from "../../core/errors.ts";
import {
  fromResourcesView,
  millicoresPerCpu,
  type ResourcesView,
} from "../../core/resources/resources.ts";
import type { Capacity } from "../../core/resources/room.ts";
import { cgroupLimits } from "./cgroup-limits.ts";
import { findGpuMask } from "./gpu-mask.ts";
import { configuredGpus } from "./gpus.ts";

/**
 * What this machine has, with the config's `[resources]` on top. The engine finds the GPUs, unless
 * the config gives their number. @throws CONFIG_INVALID
 */
export function detectCapacity(
  configured: ResourcesView,
  environment: Readonly<Record<string, string | undefined>>,
): Capacity {
  const { milliCpus, memoryBytes } = cgroupLimits(readOrEmpty);
  const gpus = configuredGpus(configured["gpus"] ?? 0, environment);
  const gpuMask = findGpuMask(environment);
  const isMasked = gpuMask.isAmd || Object.keys(gpuMask.variables).length > 0;
  return {
    amounts: {
      cpus: Math.min(allowedCpus() * millicoresPerCpu, milliCpus),
      memory: Math.min(totalmem(), memoryBytes),
      ...fromResourcesView(configured),
    },
    gpus,
    ...(isMasked && { gpuMask }),
  };
}

/** Reads the affinity mask, because `availableParallelism` rounds a quota of 1.5 CPUs down. */
function allowedCpus(): number {
  const [, mask] = /^Cpus_allowed:\s*([\da-f,]+)$/m.exec(readOrEmpty("/proc/self/status")) ?? [];
  if (mask === undefined) return availableParallelism();
  const allowed = BigInt(`0x${mask.replaceAll(",", "")}`)
    .toString(2)
    .replaceAll("0", "").length;
  // The mask can include CPUs that are offline.
  return Math.min(allowed, cpus().length || allowed);
}

function readOrEmpty(path: string): string {
  return orUndefined(() => readFileSync(path, "utf8")) ?? "";
}
