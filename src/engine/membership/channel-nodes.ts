import type { NodeId } from "../../core/ids.ts";
import { channelKinds } from "../../core/notify/channel.ts";
import { rendezvousOrder } from "../../core/placement/rank.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Members } from "./members.ts";

export interface ChannelNodesDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
}

/** The kind of each channel that a node has announced. */
export function channelsOn(
  { options, members }: ChannelNodesDeps,
  node: NodeId,
): Readonly<Record<string, string>> {
  if (node === options.nodeId) return channelKinds(options.channels ?? {});
  return members.find(node)?.member.channels ?? {};
}

/**
 * The live nodes that have a channel, in the order in which they take turns. The order is the same
 * for all of its messages, so that one node sees a whole storm.
 */
export function channelNodes(deps: ChannelNodesDeps, name: string): readonly NodeId[] {
  const nodes = [deps.options.nodeId, ...deps.members.others()];
  const having = nodes.filter((node) => Object.hasOwn(channelsOn(deps, node), name));
  return having.length < 2 ? having : rendezvousOrder(deps.ports.hash, name, having);
}

/** Includes the channels of unreachable nodes. */
export function knownChannels(deps: ChannelNodesDeps): ReadonlyMap<string, string> {
  const { members, options } = deps;
  const ids = members.all().flatMap(({ member: { id } }) => (members.isRetired(id) ? [] : [id]));
  return new Map([...ids, options.nodeId].flatMap((id) => Object.entries(channelsOn(deps, id))));
}

export function isHeartbeat(deps: ChannelNodesDeps, name: string): boolean {
  return knownChannels(deps).get(name) === "heartbeat";
}
