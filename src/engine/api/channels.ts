import { didYouMean } from "../../core/did-you-mean.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { type ChannelTest, type ChannelView, describeNoChannel } from "../../core/notify/view.ts";
import type { ChannelControl } from "../../ports/control/channels.ts";
import { callNode } from "../membership/call-node.ts";
import { channelNodes, type ChannelNodesDeps, channelsOn } from "../membership/channel-nodes.ts";
import type { Notifier } from "../notifications/notifier.ts";
import { type SendDeps, sendTest } from "../notifications/send.ts";

type ChannelApiDeps = ChannelNodesDeps & SendDeps & { readonly notifier: Notifier };

export function createChannelApi(deps: ChannelApiDeps): ChannelControl {
  return { channels: () => listChannels(deps), testChannel: (name) => testChannel(deps, name) };
}

/** Includes the channels of unreachable nodes, and unknown ones for which messages are waiting. */
function listChannels(deps: ChannelApiDeps): readonly ChannelView[] {
  const { members, notifier, options } = deps;
  const ids = members.all().flatMap(({ member: { id } }) => (members.isRetired(id) ? [] : [id]));
  const kinds = new Map(
    [...ids, options.nodeId].flatMap((id) => Object.entries(channelsOn(deps, id))),
  );
  const pending = notifier.pending();
  for (const [name, owed] of pending)
    if (owed.length > 0 && !kinds.has(name)) kinds.set(name, "unknown");
  return [...kinds.keys()].toSorted().map((name) => {
    const nodes = channelNodes(deps, name).map(members.nameOf);
    const owed = pending.get(name) ?? [];
    const failed = owed.findLast(({ notice }) => notice.receipt?.error !== undefined);
    const error =
      nodes.length === 0 ? describeNoChannel(name) : (failed?.notice.receipt?.error ?? null);
    return { name, kind: kinds.get(name) ?? "", nodes, pending: owed.length, error };
  });
}

/** Prefers this node, so that each node's settings can be tested by asking that node. */
async function testChannel(deps: ChannelApiDeps, name: string): Promise<ChannelTest> {
  const nodes = channelNodes(deps, name);
  const [first] = nodes;
  if (first === undefined) throw channelUnknown(deps, name);
  if (nodes.includes(deps.options.nodeId)) return sendTest(deps, name);
  const timeoutMs = limits.messageSendMsMax + limits.answerMsMax;
  const request = { kind: "test-channel", name } as const;
  const { id, channel, node } = await callNode(deps, first, request, "channel-test", timeoutMs);
  return { id, channel, node };
}

function channelUnknown(deps: ChannelApiDeps, name: string): BlanketError {
  const others = listChannels(deps).flatMap((channel) =>
    channel.name === name ? [] : channel.name,
  );
  const meant = didYouMean(name, others);
  const advice =
    meant === undefined
      ? "add it to a node's config as [channels.NAME]."
      : `did you mean ${meant}?`;
  const problem = describeNoChannel(JSON.stringify(name.slice(0, 80)));
  return new BlanketError("CHANNEL_UNKNOWN", `${problem}; ${advice}`, { name });
}
