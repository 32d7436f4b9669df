import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { EngineOptions } from "../base/ports.ts";
import { nodeAway } from "../membership/call-node.ts";
import type { Members } from "../membership/members.ts";

interface AssertEvacuableDeps {
  readonly options: EngineOptions;
  readonly members: Members;
}

/**
 * Checks all nodes before any of them is marked as leaving.
 * @throws NODE_AWAY, TRANSITION_ILLEGAL
 */
export function assertEvacuable(deps: AssertEvacuableDeps, nodes: readonly NodeId[]): void {
  const { members, options } = deps;
  const unreachable = nodes.find((id) => !members.isAlive(id));
  if (unreachable !== undefined) throw nodeAway(deps, unreachable, true);
  const live = [options.nodeId, ...members.others()];
  if (live.every((id) => nodes.includes(id) || members.isLeaving(id))) {
    throw new BlanketError(
      "TRANSITION_ILLEGAL",
      `no live node would remain to take over from ${nodes.map(members.nameOf).join(", ")}; join or uncordon another node first.`,
      { nodes: nodes.map(members.nameOf) },
    );
  }
}
