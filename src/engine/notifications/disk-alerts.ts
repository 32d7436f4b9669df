import { diskAlertsFeature } from "../../core/features.ts";
import { type DiskProblem, diskProblem } from "../../core/health/disk.ts";
import { hexOf, type NodeId } from "../../core/ids.ts";
import { diskFacts } from "../../core/membership/health.ts";
import { diskMessage } from "../../core/notify/message.ts";
import { createPeriodic, type Loop } from "../base/lifecycle.ts";
import { type ChannelNodesDeps, defaultChannels, senders } from "../membership/channel-nodes.ts";
import { memberHas } from "../membership/feature-gate.ts";
import { type SendDeps, sendMessage } from "./send.ts";

type DiskAlertsDeps = SendDeps & ChannelNodesDeps;

/** One message to one channel. Times are monotonic. */
interface Alert {
  readonly id: string;
  readonly node: NodeId;
  readonly channel: string;
  readonly isShort: boolean;
  /** When the problem was last seen. */
  seenAt: number;
  /** Infinity once it is sent. */
  dueAt: number;
}

const tickMs = 10_000;
const retryMs = 5 * 60_000;
/** A problem that returns sooner is the same one. */
const forgetMs = 3_600_000;

/**
 * Tells the default channels once that a node's disk is running out, and once that the node has
 * stopped starting tasks. Nothing is stored, because the disk may be full.
 */
export function createDiskAlerts(deps: DiskAlertsDeps): Loop {
  const { ports, options, members } = deps;
  const { clock } = ports;
  const alerts = new Set<Alert>();

  async function review(node: NodeId): Promise<void> {
    const now = clock.monotonic();
    const problem = problemOf(deps, node);
    const isShort = members.find(node)?.member.isShortOfSpace === true;
    const known = [...alerts].filter((alert) => alert.node === node);
    for (const alert of known) {
      const isSent = alert.dueAt === Infinity;
      if (problem !== undefined && (isShort || !alert.isShort)) alert.seenAt = now;
      else if (!isSent || now - alert.seenAt > forgetMs) alerts.delete(alert);
    }
    if (problem === undefined) return;
    for (const channel of defaultChannels(deps)) {
      if (senderFor(deps, node, channel) !== options.nodeId) continue;
      // A message about a shortage makes the warning needless.
      const own = known.filter((one) => one.channel === channel && alerts.has(one));
      const alert = own.find((one) => one.isShort) ?? (isShort ? undefined : own[0]);
      // A new one waits for the next tick, because a node often frees enough by itself.
      if (alert === undefined) {
        const id = `msg_${hexOf(ports.random.bytes(16))}`;
        alerts.add({ id, node, channel, isShort, seenAt: now, dueAt: now });
      } else if (now >= alert.dueAt) await send(deps, alert, problem);
    }
  }

  return createPeriodic(clock, tickMs, async () => {
    // A machine that sleeps keeps its alerts, or it would cause another each morning.
    for (const alert of alerts) if (members.isRetired(alert.node)) alerts.delete(alert);
    for (const node of [options.nodeId, ...members.others()]) await review(node);
  });
}

async function send(deps: DiskAlertsDeps, alert: Alert, problem: DiskProblem): Promise<void> {
  const { clock, log } = deps.ports;
  const { id, node, channel } = alert;
  const message = diskMessage(id, clock.now(), deps.members.nameOf(node), problem);
  const destination = { name: channel, account: undefined };
  // As a repeat, it holds back no new message. It has no receipt that could tell their owners why.
  const result = await deps.channelPauses.attempt(destination, true, () =>
    sendMessage(deps, destination, message),
  );
  if (result.kind === "sent") alert.dueAt = Infinity;
  if (result.kind !== "failed") return;
  log.warn("failed to send an alert about a disk", { channel, reason: result.error });
  alert.dueAt = clock.monotonic() + retryMs;
}

function problemOf({ members, options, ports }: DiskAlertsDeps, node: NodeId) {
  const { member, vitals } = members.find(node) ?? {};
  if (member === undefined || !(member.isShortOfSpace || member.diskWarning)) return undefined;
  const disk = node === options.nodeId ? ports.host().disk : vitals?.disk;
  return disk && diskProblem({ name: member.name, disk, ...diskFacts(member) });
}

/** The node itself if it can, so that the sender does not change when other nodes come and go. */
function senderFor(deps: DiskAlertsDeps, node: NodeId, channel: string): NodeId | undefined {
  const able = senders(deps, channel).filter((sender) =>
    memberHas(deps.members, sender, diskAlertsFeature),
  );
  return able.includes(node) ? node : able[0];
}
