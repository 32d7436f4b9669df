import { wholeGpu } from "../../core/resources/resources.ts";
import type { EngineOptions } from "../base/ports.ts";
import type { Members } from "./members.ts";

export interface GpuCapDeps {
  readonly options: EngineOptions;
  readonly members: Members;
}

/** The lowest `gpus_per_owner` of all nodes that are up or restarting. It binds the others too. */
export function gpuCapOf({ options, members }: GpuCapDeps): number | undefined {
  const others = members.expected().map(({ member }) => member.gpusPerOwner);
  const caps = [options.gpusPerOwner, ...others].filter((cap) => cap !== undefined);
  return caps.length === 0 ? undefined : Math.min(...caps);
}

export interface GpusLeftDeps extends GpuCapDeps {
  readonly fairShare: { gpusOf(owner: string): number };
}

/** How many more thousandths of a GPU the owner may get. Infinity without a cap. */
export function gpusLeftFor(deps: GpusLeftDeps, owner: string): number {
  const cap = gpuCapOf(deps);
  return cap === undefined ? Infinity : Math.round(cap * wholeGpu) - deps.fairShare.gpusOf(owner);
}
