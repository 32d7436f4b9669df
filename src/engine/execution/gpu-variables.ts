import { unmixedMask } from "../../core/gpu/identify.ts";
import {
  choosesGpus,
  type GpuMask,
  gpuVariableNames,
  withGpus,
} from "../../core/resources/gpu-mask.ts";
import type { Reservation } from "../../core/resources/ledger.ts";
import { isPortResource } from "../../core/resources/ports.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import type { EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";

interface GpuDeps {
  readonly options: EngineOptions;
  readonly session: Session;
}

interface GpuRun {
  readonly traits: { readonly isLocal: boolean };
  readonly reserved: Reservation | undefined;
  readonly spareGpus?: readonly string[] | undefined;
}

/** Adds the GPU mask to an attempt's variables. The task cannot change those in `gpuNames`. */
export function planGpus(deps: GpuDeps, run: GpuRun, given: Environment) {
  const asGiven = { own: given, gpuNames: [], hasDefaultMask: false };
  // The node's mask and `hide_gpus` mean nothing on another machine.
  if (!run.traits.isLocal) return asGiven;
  const mask = deps.options.capacity?.gpuMask;
  const fixed = fixedGpus(deps, run.reserved);
  const spare = run.spareGpus && !choosesGpus(given, mask) ? run.spareGpus : undefined;
  const gpus = fixed ?? spare;
  if (mask === undefined && gpus === undefined) return asGiven;
  const hasDefaultMask = mask === undefined && fixed === undefined;
  return {
    own: masked(deps.session, given, gpus, mask),
    gpuNames: hasDefaultMask ? [] : gpuVariableNames,
    hasDefaultMask,
  };
}

/** Undefined if the task may choose. */
function fixedGpus({ options, session }: GpuDeps, reserved: Reservation | undefined) {
  if (reserved?.gpus !== undefined) return reserved.gpus;
  // A task that reserves other resources sees no GPU, also before the ledger knows the cards.
  const isEarly =
    session.isAwaitingGpus && !Object.keys(reserved?.amounts ?? {}).every(isPortResource);
  return options.hideGpus || isEarly ? [] : undefined;
}

function masked(
  { knownGpus, renumberedGpus }: Session,
  given: Environment,
  gpus: readonly string[] | undefined,
  mask: GpuMask | undefined,
): Environment {
  const ids = gpus?.map((id) => renumberedGpus?.get(id) ?? id);
  const own = withGpus(given, ids, mask);
  const visible = own["CUDA_VISIBLE_DEVICES"];
  return visible ? { ...own, CUDA_VISIBLE_DEVICES: unmixedMask(visible, knownGpus) } : own;
}
