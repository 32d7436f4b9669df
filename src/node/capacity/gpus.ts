import { execFile } from "node:child_process";
import { isAbsolute } from "node:path";

import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import type { Log } from "../../ports/log.ts";
import { findGpuMask, idsIn, whileValid } from "./gpu-mask.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** A driver that is not loaded yet takes seconds. A broken one hangs. */
const queryTimeoutMs = 10_000;

/**
 * The GPUs that this node may use, as values for `CUDA_VISIBLE_DEVICES`. Call this only if
 * `nvidia-smi` is on PATH.
 */
export async function detectGpus(
  environment: Environment,
  log: Pick<Log, "warn">,
  timeoutMs = queryTimeoutMs,
): Promise<readonly string[]> {
  const visible = idsIn(environment["CUDA_VISIBLE_DEVICES"]);
  if (visible?.length === 0) return [];
  const listed = await queryGpus(environment, timeoutMs).catch((error: unknown) => {
    log.warn(
      "nvidia-smi failed, so this node offers no GPUs; set gpus in [resources] to override",
      {
        reason: error instanceof Error ? error.message.trim().slice(0, 200) : String(error),
      },
    );
    return "";
  });
  const found = [...listed.matchAll(/^(\d+), *(\S+)/gm)].slice(0, limits.gpusMax);
  if (visible === undefined) return found.map(([, index = ""]) => index);
  const exists = (id: string): boolean =>
    found.some(([, index, uuid = ""]) =>
      /^\d/.test(id) ? index === id : id.startsWith("MIG-") || uuid.startsWith(id),
    );
  return whileValid(visible, exists);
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

function queryGpus(environment: Environment, timeoutMs: number): Promise<string> {
  const PATH = (environment["PATH"] ?? "").split(":").filter(isAbsolute).join(":");
  return new Promise((resolve, reject) => {
    const child = execFile(
      "nvidia-smi",
      ["--query-gpu=index,uuid", "--format=csv,noheader"],
      { env: { PATH, LD_LIBRARY_PATH: environment["LD_LIBRARY_PATH"] } },
      (error, stdout) => {
        clearTimeout(timer);
        if (error === null) resolve(stdout);
        else reject(new Error(stdout.trim() || error.message));
      },
    );
    // Not execFile's timeout, which waits for the exit: a process that hangs in the driver survives
    // SIGKILL.
    const timer = setTimeout(() => {
      child.kill("SIGKILL");
      child.unref();
      for (const stream of child.stdio) stream?.destroy();
      reject(new Error(`no answer within ${timeoutMs} ms`));
    }, timeoutMs);
  });
}
