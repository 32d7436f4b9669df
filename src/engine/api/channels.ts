import { didYouMean } from "../../core/did-you-mean.ts";
import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { ownerRecipient, publicError } from "../../core/notify/recipients.ts";
import { type ChannelTest, type ChannelView, describeNoChannel } from "../../core/notify/view.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import type { ChannelControl } from "../../ports/control/channels.ts";
import { callNode } from "../membership/call-node.ts";
import {
  channelNodes,
  type ChannelNodesDeps,
  defaultChannels,
  isUnaddressed,
  knownChannels,
  senders,
  serves,
} from "../membership/channel-nodes.ts";
import type { Owed } from "../notifications/compose.ts";
import type { Notifier } from "../notifications/notifier.ts";
import { type SendDeps, sendTest } from "../notifications/send.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { NoticeIndex } from "../replica/notice-index.ts";
import { ruleOf } from "../schedules/alerts.ts";

type ChannelApiDeps = ChannelNodesDeps &
  SendDeps & {
    readonly notifier: Notifier;
    readonly noticeIndex: NoticeIndex;
    readonly named: NamedIndex;
  };

export function createChannelApi(deps: ChannelApiDeps): ChannelControl {
  return {
    channels: () => listChannels(deps),
    testChannel: (name, account) => testChannel(deps, name, account),
  };
}

/** Includes unknown channels for which messages are waiting, or which a schedule names. */
function listChannels(deps: ChannelApiDeps): readonly ChannelView[] {
  const { members, notifier } = deps;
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
  const defaults = defaultChannels(deps);
  return [...kinds.keys()].toSorted().map((name) => {
    const nodes = channelNodes(deps, name).map(members.nameOf);
    const owed = pending.get(name) ?? [];
    const forOwners = ownerNodes(deps, name).map(members.nameOf);
    const isWaiting = nodes.length > 0 && owed.length > 0;
    const pause = isWaiting ? deps.noticeIndex.pauseOf(name, undefined, members.time()) : undefined;
    const error =
      nodes.length === 0
        ? describeNoChannel(name) + describeUsers(users.get(name))
        : (pause?.error ?? latestError(deps, name, owed) ?? null);
    return {
      name,
      kind: kinds.get(name) ?? "",
      nodes,
      ...(forOwners.length > 0 && { ownerNodes: forOwners }),
      pending: owed.length,
      error,
      ...(pause && { pausedUntil: rfc3339(pause.until) }),
      ...(defaults.includes(name) && { isDefault: true }),
    };
  });
}

function ownerNodes(deps: ChannelApiDeps, name: string): readonly NodeId[] {
  return channelNodes(deps, name).filter((node) => serves(deps, node, ownerRecipient(name)));
}

function latestError(
  deps: ChannelApiDeps,
  name: string,
  owed: readonly Owed[],
): string | undefined {
  const recipients = [name, ownerRecipient(name)].filter((one) => !isUnaddressed(deps, one));
  const unserved = recipients.find((one) => senders(deps, one).length === 0);
  if (unserved !== undefined && owed.length > 0) return describeNoChannel(unserved);
  const failed = owed.findLast(({ notice }) => notice.receipt?.error !== undefined);
  if (failed) return publicError(failed.record, failed.notice.recipient, failed.notice.receipt);
  return recipients.map((one) => deps.noticeIndex.lastError(one)).find(Boolean);
}

function describeUsers(schedules: readonly string[] = []): string {
  if (schedules.length === 0) return "";
  const names = schedules.slice(0, 3).join(", ") + (schedules.length > 3 ? " and others" : "");
  return `, which the ${schedules.length === 1 ? `schedule ${names} uses` : `schedules ${names} use`}`;
}

/** Prefers this node, so that each node's settings can be tested by asking that node. */
async function testChannel(
  deps: ChannelApiDeps,
  name: string,
  account?: string,
): Promise<ChannelTest> {
  const nodes = channelNodes(deps, name);
  const [first] = nodes;
  if (first === undefined) throw channelUnknown(deps, name);
  const sender = nodes.includes(deps.options.nodeId) ? deps.options.nodeId : first;
  if (!serves(deps, sender, ownerRecipient(name))) return testOn(deps, sender, name);
  return { ...(await testOn(deps, sender, name, account)), account: account ?? null };
}

async function testOn(
  deps: ChannelApiDeps,
  sender: NodeId,
  name: string,
  account?: string,
): Promise<ChannelTest> {
  if (sender === deps.options.nodeId) return sendTest(deps, name, account);
  const mails = account === undefined ? 1 : 2;
  const timeoutMs =
    mails * (limits.messageSendMsMax + limits.mailConfirmMsMax) + limits.answerMsMax;
  const request = { kind: "test-channel", name, ...(account && { account }) } as const;
  const { id, channel, node } = await callNode(deps, sender, request, "channel-test", timeoutMs);
  return { id, channel, node };
}

function channelUnknown(deps: ChannelApiDeps, name: string): BlanketError {
  const others = listChannels(deps).flatMap((channel) =>
    channel.name === name ? [] : channel.name,
  );
  const meant = didYouMean(name, others);
  const advice =
    meant === undefined
      ? "add it to a node's config as [channels.NAME], and restart that node."
      : `did you mean ${meant}?`;
  const problem = describeNoChannel(JSON.stringify(name.slice(0, 80)));
  return new BlanketError("CHANNEL_UNKNOWN", `${problem}; ${advice}`, { name });
}
