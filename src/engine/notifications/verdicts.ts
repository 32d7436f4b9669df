// Whether an owed message is worth sending. Only its sender can tell, because that depends on the
// channel's settings, on the task's log or on earlier deliveries.

import type { TaskId } from "../../core/ids.ts";
import { channelOf, isOwnerRecipient } from "../../core/notify/recipients.ts";
import {
  judgeFailure,
  judgeRecovery,
  type SeriesFacts,
  type SeriesPolicy,
} from "../../core/notify/series.ts";
import { describeOnlyOwners } from "../../core/notify/view.ts";
import { receiptOf } from "../../core/record/receipt.ts";
import { finishedAt } from "../../core/task/leaves-at.ts";
import { type ChannelNodesDeps, serves } from "../membership/channel-nodes.ts";
import type { NoticeIndex } from "../replica/notice-index.ts";
import { readRecords } from "../replica/read-records.ts";
import { type ComposeDeps, logEnd, type Owed } from "./compose.ts";

export type VerdictDeps = ComposeDeps &
  ChannelNodesDeps & {
    readonly noticeIndex: NoticeIndex;
  };

export function needsVerdict(deps: VerdictDeps, owed: Owed): boolean {
  if (owed.verdict !== undefined) return false;
  if (lacksAddress(deps, owed)) return true;
  return owed.notice.event === "output" || isHeartbeat(deps, owed) || isCounted(deps, owed);
}

/** The task on whose receipt the verdict depends. */
export function judgedAfter(deps: VerdictDeps, owed: Owed): TaskId | undefined {
  const { noticeIndex } = deps;
  const { id } = owed.record;
  if (!isCounted(deps, owed)) return undefined;
  return noticeIndex.failureBefore(id) ?? noticeIndex.previousFailure(id);
}

export async function verdictOn(deps: VerdictDeps, owed: Owed): Promise<SeriesFacts> {
  const { record, notice } = owed;
  if (lacksAddress(deps, owed)) {
    const { recipient } = notice;
    return {
      withheld: isOwnerRecipient(recipient)
        ? "the channel no longer has {owner}"
        : describeOnlyOwners(recipient),
    };
  }
  if (notice.event === "output")
    return (await logEnd(deps, record)) === "" ? { withheld: "there was no output" } : {};
  if (isHeartbeat(deps, owed)) {
    const name = record.decided.spec.schedule?.name;
    const isPartial =
      name !== undefined && deps.runHistory.lastSuccessAt(name) < finishedAt(record);
    return isPartial ? { withheld: "its tick had not succeeded on all nodes" } : {};
  }
  const [before] = await readRecords(deps, [judgedAfter(deps, owed) ?? []].flat());
  const previous = before && receiptOf(before, "failure", notice.recipient);
  return notice.event === "failure"
    ? judgeFailure(previous, policyOf(deps, owed), deps.members.time())
    : judgeRecovery(previous);
}

function lacksAddress(deps: VerdictDeps, { notice }: Owed): boolean {
  return !serves(deps, deps.options.nodeId, notice.recipient);
}

function isHeartbeat({ options }: VerdictDeps, { notice }: Owed): boolean {
  return options.channels?.[channelOf(notice.recipient)]?.kind === "heartbeat";
}

function isCounted(deps: VerdictDeps, owed: Owed): boolean {
  const { afterFailures, remindMs } = policyOf(deps, owed);
  const isInSeries = owed.notice.event === "failure" || owed.notice.event === "recovery";
  return isInSeries && (afterFailures ?? remindMs) !== undefined;
}

/** Other tasks of one type may have nothing to do with each other, so only runs are folded. */
function policyOf({ options }: VerdictDeps, { record, notice }: Owed): SeriesPolicy {
  const { notify, schedule } = record.decided.spec;
  const channel = options.channels?.[channelOf(notice.recipient)];
  if (channel === undefined || channel.kind === "queue" || channel.kind === "heartbeat") return {};
  return { afterFailures: notify?.afterFailures, remindMs: schedule && channel.remindMs };
}
