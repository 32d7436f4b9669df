import type { NodeId } from "../../core/ids.ts";
import {
  describeNoAddress,
  ownerAddress,
  ownerChannelsIn,
  ownerTemplateOf,
} from "../../core/notify/addresses.ts";
import { channelKinds, defaultChannelsIn } from "../../core/notify/channel.ts";
import { channelOf, isOwnerRecipient } from "../../core/notify/recipients.ts";
import { describeOnlyOwners } from "../../core/notify/view.ts";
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

/** Whether the node has the recipient's channel, with an address for that recipient. */
export function serves(deps: ChannelNodesDeps, node: NodeId, recipient: string): boolean {
  const { options, members } = deps;
  const name = channelOf(recipient);
  const forOwners =
    node === options.nodeId
      ? ownerChannelsIn(options.channels ?? {})
      : (members.find(node)?.member.ownerChannels ?? {});
  if (isOwnerRecipient(recipient)) return Object.hasOwn(forOwners, name);
  return Object.hasOwn(channelsOn(deps, node), name) && forOwners[name] !== "only";
}

/** Whether the channel exists, but no node, live or not, has an address for this recipient. */
export function isUnaddressed(deps: ChannelNodesDeps, recipient: string): boolean {
  const isServed = knownNodes(deps).some((node) => serves(deps, node, recipient));
  return !isServed && knownChannels(deps).has(channelOf(recipient));
}

/** The live nodes that send a recipient's messages, or withhold them if it is unaddressed. */
export function senders(deps: ChannelNodesDeps, recipient: string): readonly NodeId[] {
  const nodes = channelNodes(deps, channelOf(recipient));
  const serving = nodes.filter((node) => serves(deps, node, recipient));
  return serving.length === 0 && isUnaddressed(deps, recipient) ? nodes : serving;
}

/** Why some of these channels will not tell this account, or anybody if there is none. */
export function recipientWarnings(
  deps: ChannelNodesDeps,
  channels: readonly string[],
  account: string | undefined,
): readonly string[] {
  return channels.flatMap((name) => {
    if (account === undefined) {
      const warning = `${describeOnlyOwners(name)}, so it sends nothing about this work, which has none; use a channel with a fixed address`;
      return isUnaddressed(deps, name) ? warning : [];
    }
    const template = ownerTemplateOf(deps.options.channels?.[name]);
    const isUnfit = template !== undefined && ownerAddress(template, account) === undefined;
    return isUnfit ? `${name} cannot write to the owner: ${describeNoAddress(account)}` : [];
  });
}

/** Includes the channels of unreachable nodes. */
export function knownChannels(deps: ChannelNodesDeps): ReadonlyMap<string, string> {
  return new Map(knownNodes(deps).flatMap((id) => Object.entries(channelsOn(deps, id))));
}

function knownNodes({ members, options }: ChannelNodesDeps): readonly NodeId[] {
  const ids = members.all().flatMap(({ member: { id } }) => (members.isRetired(id) ? [] : [id]));
  return [...ids, options.nodeId];
}

/** Includes those of unreachable nodes, whose messages wait. */
export function defaultChannels({ members, options }: ChannelNodesDeps): readonly string[] {
  const announced = members
    .all()
    .flatMap(({ member }) =>
      member.id === options.nodeId || members.isRetired(member.id)
        ? []
        : (member.defaultChannels ?? []),
    );
  return [...new Set([...defaultChannelsIn(options.channels ?? {}), ...announced])].toSorted();
}

export function isHeartbeat(deps: ChannelNodesDeps, name: string): boolean {
  return knownChannels(deps).get(name) === "heartbeat";
}
