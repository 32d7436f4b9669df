import { type Notice, noticesOf } from "../../core/notify/notices.ts";
import { accountIn } from "../../core/notify/recipients.ts";
import { toNotificationView } from "../../core/notify/view.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import type { NotificationView } from "../../core/task/task-view.ts";
import {
  type ChannelNodesDeps,
  isHeartbeat,
  isUnaddressed,
  senders,
} from "../membership/channel-nodes.ts";
import { scheduleTime } from "../membership/cluster-time.ts";
import { claimedMembers } from "../replica/claimed-members.ts";
import type { NoticeIndex } from "../replica/notice-index.ts";
import type { Replica } from "../replica/replica.ts";

export interface NoticesDeps extends ChannelNodesDeps {
  readonly replica: Pick<Replica, "rows">;
  readonly noticeIndex: Pick<NoticeIndex, "failureBefore" | "watchOf" | "pauseOf">;
}

/** The messages of a task or a schedule, as far as this node can tell. */
export function currentNotices(deps: NoticesDeps, record: TaskRecord): readonly Notice[] {
  const { notify, named, publishTo } = record.decided.spec;
  if (notify === undefined && named === undefined && publishTo === undefined) return [];
  const { ports, members } = deps;
  const now =
    named?.kind === "schedule"
      ? scheduleTime(ports.clock, members.all(), () => votersOf(record))
      : members.time();
  return noticesOf(record, {
    now,
    followsFailure: deps.noticeIndex.failureBefore(record.id) !== undefined,
    claimedMembers: claimedMembers(deps.replica.rows, record),
    watch: deps.noticeIndex.watchOf(record.id),
    isHeartbeat: (name) => isHeartbeat(deps, name),
    awayMs: members.awayMs,
  });
}

export function showNotifications(
  deps: NoticesDeps,
  record: TaskRecord,
): readonly NotificationView[] {
  // A channel always has one recipient for a person's work, so the lack of the other is no news.
  const isMoot = ({ recipient, receipt }: Notice): boolean =>
    receipt?.withheld !== undefined &&
    accountIn(record) !== undefined &&
    isUnaddressed(deps, recipient);
  return currentNotices(deps, record)
    .filter((notice) => !isMoot(notice))
    .map((notice) =>
      toNotificationView(
        deps.ports.hash,
        record,
        notice,
        (recipient) => senders(deps, recipient).length > 0,
        (channel, account) => deps.noticeIndex.pauseOf(channel, account, deps.members.time()),
      ),
    );
}
