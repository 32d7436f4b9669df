import { readFileSync } from "node:fs";
import { availableParallelism, cpus, totalmem } from "node:os";

import { orUndefined } from "../../core/errors.ts";
import {
  fromResourcesView,
  millicoresPerCpu,
  type ResourcesView,
} from "../../core/resources/resources.ts";
import type { Capacity } from "../../core/resources/room.ts";
import type { Log } from "../../ports/log.ts";
import { cgroupLimits } from "./cgroup-limits.ts";
import { findGpuMask } from "./gpu-mask.ts";
import { configuredGpus, detectGpus } from "./gpus.ts";

interface Surroundings {
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The tags that the node detected, which include `nvidia-smi` if it is on PATH. */
  readonly detectedTags: readonly string[];
  readonly log: Log;
}

/** What this machine has, with the config's `[resources]` on top. @throws CONFIG_INVALID */
export async function detectCapacity(
  configured: ResourcesView,
  surroundings: Surroundings,
): Promise<Capacity> {
  const { milliCpus, memoryBytes } = cgroupLimits(readOrEmpty);
  const gpus = await gpusOf(configured["gpus"], surroundings);
  const gpuMask = findGpuMask(surroundings.environment);
  const isMasked = gpuMask.isAmd || Object.keys(gpuMask.variables).length > 0;
  return {
    amounts: {
      cpus: Math.min(allowedCpus() * millicoresPerCpu, milliCpus),
      memory: Math.min(totalmem(), memoryBytes),
      ...(gpus.length > 0 && { gpus: gpus.length }),
      ...fromResourcesView(configured),
    },
    gpus,
    ...(isMasked && { gpuMask }),
  };
}

async function gpusOf(
  count: number | undefined,
  { environment, detectedTags, log }: Surroundings,
): Promise<readonly string[]> {
  if (count !== undefined) return configuredGpus(count, environment);
  return detectedTags.includes("nvidia-smi") ? detectGpus(environment, log) : [];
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
