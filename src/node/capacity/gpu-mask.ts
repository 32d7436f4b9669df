import { existsSync } from "node:fs";

import { BlanketError } from "../../core/errors.ts";
import { type GpuMask, idsIn, isGpuVariable, withGpus } from "../../core/resources/gpu-mask.ts";
import { findProgram } from "../capabilities.ts";

type Environment = Readonly<Record<string, string | undefined>>;

const amdNames = ["ROCR_VISIBLE_DEVICES", "HIP_VISIBLE_DEVICES", "GPU_DEVICE_ORDINAL"];

/** The mask that the node's variables make, narrowed to `visible_gpus`. @throws CONFIG_INVALID */
export function findGpuMask(environment: Environment, visible?: readonly string[]): GpuMask {
  const variables = gpuVariablesIn(environment);
  const isAmd = isAmdMachine(environment);
  const inner = isAmd ? innerAmdMask(variables) : idsIn(variables["CUDA_VISIBLE_DEVICES"]);
  // ROCr's mask is the only one that all of AMD's runtimes obey.
  const isOuter = isAmd && inner === undefined;
  const name = isOuter ? "ROCR_VISIBLE_DEVICES" : "CUDA_VISIBLE_DEVICES";
  const allowed = isOuter ? idsIn(variables[name]) : inner;
  const hidden = allowed && visible?.find((id) => !allowed.includes(id));
  if (hidden !== undefined) {
    const set = Object.entries(variables).map((pair) => pair.join("="));
    throw new BlanketError(
      "CONFIG_INVALID",
      `visible_gpus lists ${hidden}, but the node was started with ${set.join(" ")}; remove that GPU from the list, or unset the variable.`,
      { key: "visible_gpus" },
    );
  }
  const ids = visible ?? allowed;
  const mask = { variables: { ...variables, ...(ids && { [name]: ids.join(",") }) }, isAmd };
  return { variables: withGpus({}, undefined, mask), isAmd };
}

export function gpuVariablesIn(environment: Environment): Readonly<Record<string, string>> {
  const entries = Object.entries(environment).flatMap(([name, value]) =>
    isGpuVariable(name) && value !== undefined ? [[name, value] as const] : [],
  );
  return Object.fromEntries(entries);
}

/** Slurm sets AMD's variables on NVIDIA's machines too, and many CPUs have an AMD GPU built in. */
function isAmdMachine(environment: Environment): boolean {
  if (findProgram("nvidia-smi", environment["PATH"]) !== undefined) return false;
  if (amdNames.some((name) => environment[name] !== undefined)) return true;
  return existsSync("/dev/kfd") && !existsSync("/dev/nvidiactl");
}

/** The GPUs that both HIP and OpenCL may use. An empty mask allows none. */
function innerAmdMask(variables: Environment): readonly string[] | undefined {
  const { HIP_VISIBLE_DEVICES: hip, CUDA_VISIBLE_DEVICES: cuda } = variables;
  const forHip = idsIn(hip || (cuda ?? hip));
  const forOpenCl = idsIn(variables["GPU_DEVICE_ORDINAL"]);
  return forHip?.filter((id) => forOpenCl?.includes(id) ?? true) ?? forOpenCl;
}
