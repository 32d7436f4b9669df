import { didYouMean } from "../../core/did-you-mean.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { type ChannelTest, type ChannelView, describeNoChannel } from "../../core/notify/view.ts";
import type { ChannelControl } from "../../ports/control/channels.ts";
import { callNode } from "../membership/call-node.ts";
import { channelNodes, type ChannelNodesDeps, knownChannels } from "../membership/channel-nodes.ts";
import type { Notifier } from "../notifications/notifier.ts";
import { type SendDeps, sendTest } from "../notifications/send.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { NoticeIndex } from "../replica/notice-index.ts";
import { ruleOf } from "../schedules/plan-runs.ts";

type ChannelApiDeps = ChannelNodesDeps &
  SendDeps & {
    readonly notifier: Notifier;
    readonly noticeIndex: NoticeIndex;
    readonly named: NamedIndex;
  };

export function createChannelApi(deps: ChannelApiDeps): ChannelControl {
  return { channels: () => listChannels(deps), testChannel: (name) => testChannel(deps, name) };
}

/** Includes unknown channels for which messages are waiting, or which a schedule names. */
function listChannels(deps: ChannelApiDeps): readonly ChannelView[] {
  const { members, notifier, noticeIndex } = deps;
  const kinds = new Map(knownChannels(deps));
  const users = new Map<string, string[]>();
  for (const { name, value } of deps.named.all("schedule")) {
    for (const channel of ruleOf(deps, value)?.to ?? []) {
      if (!kinds.has(channel))
        users.set(channel, [...(users.get(channel) ?? []), name].slice(0, 4));
    }
  }
  for (const name of users.keys()) kinds.set(name, "unknown");
  const pending = notifier.pending();
  for (const [name, owed] of pending)
    if (owed.length > 0 && !kinds.has(name)) kinds.set(name, "unknown");
  return [...kinds.keys()].toSorted().map((name) => {
    const nodes = channelNodes(deps, name).map(members.nameOf);
    const owed = pending.get(name) ?? [];
    const failed = owed.findLast(({ notice }) => notice.receipt?.error !== undefined);
    const error =
      nodes.length === 0
        ? describeNoChannel(name) + describeUsers(users.get(name))
        : (failed?.notice.receipt?.error ?? noticeIndex.lastError(name) ?? null);
    return { name, kind: kinds.get(name) ?? "", nodes, pending: owed.length, error };
  });
}

function describeUsers(schedules: readonly string[] = []): string {
  if (schedules.length === 0) return "";
  const names = schedules.slice(0, 3).join(", ") + (schedules.length > 3 ? " and others" : "");
  return `, which the ${schedules.length === 1 ? `schedule ${names} uses` : `schedules ${names} use`}`;
}

/** Prefers this node, so that each node's settings can be tested by asking that node. */
async function testChannel(deps: ChannelApiDeps, name: string): Promise<ChannelTest> {
  const nodes = channelNodes(deps, name);
  const [first] = nodes;
  if (first === undefined) throw channelUnknown(deps, name);
  if (nodes.includes(deps.options.nodeId)) return sendTest(deps, name);
  const timeoutMs = limits.messageSendMsMax + limits.mailConfirmMsMax + limits.answerMsMax;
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
