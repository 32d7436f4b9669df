import type { EngineOptions } from "../base/ports.ts";
import type { Members } from "./members.ts";

export interface GpuCapDeps {
  readonly options: EngineOptions;
  readonly members: Members;
}

/** The lowest `gpus_per_owner` of the live nodes, so it also binds a node without the key. */
export function gpuCapOf({ options, members }: GpuCapDeps): number | undefined {
  const others = members.others().map((id) => members.find(id)?.member.gpusPerOwner);
  const caps = [options.gpusPerOwner, ...others].filter((cap) => cap !== undefined);
  return caps.length === 0 ? undefined : Math.min(...caps);
}
