import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import { evacuateFeature } from "../../core/membership/removal.ts";
import type { EngineOptions } from "../base/ports.ts";
import { nodeAway } from "../membership/call-node.ts";
import type { Members } from "../membership/members.ts";

interface AssertEvacuableDeps {
  readonly options: EngineOptions;
  readonly members: Members;
}

/**
 * Checks all nodes before any of them is marked as leaving.
 * @throws NODE_AWAY, TRANSITION_ILLEGAL, FEATURE_UNSUPPORTED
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
  // An older node would keep choosing leaving nodes as voters.
  assertCanEvacuate(deps, members.others());
}

/** @throws FEATURE_UNSUPPORTED if one of these other nodes is too old */
export function assertCanEvacuate(
  { members }: AssertEvacuableDeps,
  nodes: readonly NodeId[],
): void {
  const older = nodes
    .filter((id) => members.find(id)?.member.features?.includes(evacuateFeature) !== true)
    .map(members.nameOf)
    .toSorted();
  if (older.length === 0) return;
  throw new BlanketError(
    "FEATURE_UNSUPPORTED",
    `evacuation requires the feature ${evacuateFeature} on every live node; upgrade ${older.join(", ")} first.`,
    { features: [evacuateFeature], nodes: older },
  );
}
