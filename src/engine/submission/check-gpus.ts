import { crontabDriverName } from "../../core/driver/names.ts";
import { BlanketError } from "../../core/errors.ts";
import { gpuOptionIn } from "../../core/resources/gpu-options.ts";
import { amountText, gpuThousandthsOf, wholeGpu } from "../../core/resources/resources.ts";
import { isGang } from "../../core/spec/kinds.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { EngineOptions } from "../base/ports.ts";
import { gpuCapOf } from "../membership/gpu-cap.ts";
import { isRemoteDriver } from "../membership/known-drivers.ts";
import type { Members } from "../membership/members.ts";

interface CheckGpusDeps {
  readonly options: EngineOptions;
  readonly members: Members;
}

/**
 * Refuses GPU options and `preemptible` if they cannot take effect, and a task that
 * `gpus_per_owner` would hold back forever. A workflow is checked in its steps.
 * @throws FIELD_INVALID
 */
export function assertGpuOptionsFit(deps: CheckGpusDeps, spec: TaskSpec): void {
  if (spec.workflow !== undefined) return;
  const { driver } = spec;
  const isLocal = driver !== crontabDriverName && !isRemoteDriver(deps, driver);
  const field = gpuOptionIn(spec);
  if (field !== undefined && !isLocal) {
    const what = field === "gpuMemory" ? "memory" : "model";
    const message = `the driver ${driver} cannot choose a GPU by its ${what}; remove --gpu-${what} or gpu_${what}, and ask for the card in the driver's options.`;
    throw new BlanketError("FIELD_INVALID", message, { field });
  }
  const obstacle = isLocal ? neverPreempted(spec) : `a task of the driver ${driver}`;
  if (spec.preemptible && obstacle !== undefined) {
    const message = `${obstacle} cannot be preemptible; use ${spec.here ? "--detach or " : ""}--no-preemptible.`;
    throw new BlanketError("FIELD_INVALID", message, { field: "preemptible" });
  }
  if (isLocal && !spec.preemptible) assertWithinCap(deps, spec);
}

/** The kind of task, if it cannot be stopped and started again. Packs have their own refusals. */
export function neverPreempted(spec: TaskSpec): string | undefined {
  if (isGang(spec)) return "a gang";
  if (spec.interactive) return "an interactive or attached task";
  return spec.cleanupOf && "a cleanup";
}

function assertWithinCap(deps: CheckGpusDeps, spec: TaskSpec): void {
  const { resources, array } = spec;
  const size = array?.isGang ? array.total : 1;
  const gpus = (size * gpuThousandthsOf(resources)) / wholeGpu;
  const gpusPerOwner = gpus === 0 ? undefined : gpuCapOf(deps);
  if (gpusPerOwner === undefined || gpus <= gpusPerOwner) return;
  const obstacle = neverPreempted(spec);
  const other = obstacle ? `because ${obstacle} cannot use --preemptible` : "or pass --preemptible";
  throw new BlanketError(
    "FIELD_INVALID",
    `the ${isGang(spec) ? "whole gang" : "task"} needs ${amountText("gpus", gpus)}, but gpus_per_owner is ${gpusPerOwner}; ask for fewer, ${other}.`,
    { field: "resources.gpus", gpusPerOwner },
  );
}
