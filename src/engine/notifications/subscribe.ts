import { ownerTemplateOf } from "../../core/notify/addresses.ts";
import { isOwed } from "../../core/notify/notices.ts";
import { accountIn, subscribedAfter, subscription } from "../../core/notify/recipients.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { currentNotices, type NoticesDeps } from "../query/notifications.ts";
import { raiseFields, type ReceiptDeps } from "./receipts.ts";

/**
 * Stores that the record's person is a recipient of this node's channels with `{owner}`. From then
 * on, the record alone tells every node what it owes them. Returns undefined if nothing is new.
 */
export function subscribeOwner(
  deps: ReceiptDeps & NoticesDeps,
  record: TaskRecord,
  configuredAt: number,
): Promise<void> | undefined {
  if (accountIn(record) === undefined) return undefined;
  const fields = currentNotices(deps, record)
    .filter(({ recipient }) => ownerTemplateOf(deps.options.channels?.[recipient]) !== undefined)
    .filter(({ recipient }) => subscribedAfter(record, recipient) === undefined)
    // A node whose channel lacks `{owner}` may have just sent the message to its fixed addresses.
    .filter((notice) => isOwed(notice) || notice.since >= configuredAt)
    .map(({ recipient }) => subscription(record, recipient, configuredAt));
  return fields.length === 0 ? undefined : raiseFields(deps, record.id, Object.fromEntries(fields));
}
