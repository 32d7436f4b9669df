import { createNvidiaGpus } from "../../adapters/gpus-nvidia/gpus-nvidia.ts";
import { BlanketError } from "../../core/errors.ts";
import { idsIn } from "../../core/resources/gpu-mask.ts";
import type { Clock } from "../../ports/clock.ts";
import { pathDefault } from "../base-environment.ts";
import { findProgram } from "../capabilities.ts";
import { createUserCache } from "../local/user-cache.ts";
import { findGpuMask } from "./gpu-mask.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** WSL2 keeps `nvidia-smi` in a directory that is not on the PATH of an ssh login. */
export function withWslPath(environment: Environment, directory = "/usr/lib/wsl/lib"): Environment {
  const { PATH } = environment;
  if (!findProgram("nvidia-smi", directory) || findProgram("nvidia-smi", PATH)) return environment;
  return { ...environment, PATH: `${PATH || pathDefault}:${directory}` };
}

/** Undefined if the node has no `nvidia-smi`, or may use no GPU. `count` is from the config. */
export function openGpus(clock: Clock, count: number | undefined, environment: Environment) {
  if (count === 0 || idsIn(environment["CUDA_VISIBLE_DEVICES"])?.length === 0) return undefined;
  if (findProgram("nvidia-smi", environment["PATH"]) === undefined) return undefined;
  return createNvidiaGpus({ findUser: createUserCache(clock) }, { environment });
}

/** The GPUs of a node whose config gives their number. @throws CONFIG_INVALID */
export function configuredGpus(count: number, environment: Environment): readonly string[] {
  const { variables, isAmd } = findGpuMask(environment);
  const outer = isAmd ? idsIn(variables["ROCR_VISIBLE_DEVICES"]) : undefined;
  // HIP numbers the GPUs that ROCr shows from 0.
  const visible = idsIn(variables["CUDA_VISIBLE_DEVICES"]) ?? (outer && indexes(outer.length));
  if (visible === undefined) return indexes(count);
  if (count <= visible.length) return visible.slice(0, count);
  throw new BlanketError(
    "CONFIG_INVALID",
    `resources.gpus is ${count}, but the node sees only ${visible.length}; lower the number, or add GPUs to visible_gpus or to its variable, such as CUDA_VISIBLE_DEVICES.`,
    { key: "resources.gpus" },
  );
}

function indexes(count: number): readonly string[] {
  return Array.from({ length: count }, (_, index) => String(index));
}
