import { isUnrunnable, whyWaiting } from "../../core/placement/why.ts";
import { pinnedNode } from "../../core/schedule/runs.ts";
import type { Needs } from "../../core/spec/needs.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import { clusterTypeFault, workerGroups } from "../execution/worker-groups.ts";
import type { Workers } from "../execution/workers.ts";
import type { Members } from "../membership/members.ts";
import { wakeableFor } from "../membership/wakeable.ts";

export interface UnrunnableDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly members: Members;
  readonly workers: Workers;
}

/**
 * Why no live node could start a run with these needs, even if it were idle. Undefined if one
 * could, or if a machine can be woken for it.
 */
export function whyUnrunnable(deps: UnrunnableDeps, needs: Needs): string | undefined {
  if (wakeableFor(deps, needs).length > 0) return undefined;
  const name = pinnedNode(needs.tags);
  const node = name === undefined ? undefined : deps.members.idOf(name);
  if (node !== undefined && !deps.members.isAlive(node)) {
    return `its node, ${name}, ${deps.members.isRetired(node) ? "was removed" : "is unreachable"}`;
  }
  const fault = clusterTypeFault(deps, needs);
  const groups = workerGroups(deps, needs);
  return isUnrunnable(needs, fault, groups) ? whyWaiting(needs, fault, groups) : undefined;
}
