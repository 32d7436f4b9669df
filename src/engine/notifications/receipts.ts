import { compareData } from "../../core/compare.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import { oneLine } from "../../core/notify/message.ts";
import {
  type DeliveryState,
  deliveryStates,
  type Receipt,
  receiptField,
  recoveredFields,
} from "../../core/record/receipt.ts";
import type { EngineOptions } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import type { NoticeIndex } from "../replica/notice-index.ts";
import type { Replica } from "../replica/replica.ts";
import type { Collector } from "../retention/collect.ts";
import type { Owed } from "./compose.ts";

export interface ReceiptDeps {
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly noticeIndex: NoticeIndex;
  readonly members: Members;
  readonly collector: Collector;
}

export type ReceiptDetails = Pick<
  Receipt,
  "error" | "summary" | "retryAt" | "pausedUntil" | "pausesOnlyRecipient" | "reached"
>;

/** Records per synced batch. */
const writesMax = 200;

/** Stores what became of these messages. Replication takes it to the other nodes. */
export async function storeReceipts(
  deps: ReceiptDeps,
  batch: readonly Owed[],
  state: DeliveryState,
  { error, ...details }: ReceiptDetails = {},
): Promise<void> {
  const now = Math.round(deps.members.time());
  await mapConcurrent(batch, writesMax, async ({ record: { id }, notice, verdict }) => {
    const receipt: Receipt = {
      about: notice.about,
      advance: deliveryStates.indexOf(state),
      // The earlier receipt may come from a faster clock, or from the same millisecond.
      at: Math.max(now, (notice.receipt?.at ?? 0) + 1),
      node: deps.options.name,
      since: notice.since,
      ...(error === undefined ? {} : { error: oneLine(error, limits.messageLineCharactersMax) }),
      ...(state === "pending" && notice.receipt?.reached && { reached: notice.receipt.reached }),
      ...details,
      ...verdict,
    };
    const failure = notice.event === "recovery" ? deps.noticeIndex.failureBefore(id) : undefined;
    const field = receiptField(notice.receiptName ?? notice.event, notice.recipient);
    await raiseFields(deps, id, { [field]: receipt });
    if (failure !== undefined) await raiseFields(deps, failure, recoveredFields(id));
  });
}

/** Joins extension fields into a record. Without the lock, this could restore a deleted record. */
export function raiseFields(
  { replica, collector }: ReceiptDeps,
  id: TaskId,
  fields: Readonly<Record<string, unknown>>,
): Promise<void> {
  return collector.withDeletionLock(id, () =>
    replica.hold(id, async () => {
      const task = await replica.load(id);
      if (task === undefined) return;
      const isNews = Object.entries(fields).some(
        ([name, value]) => compareData(Reflect.get(task.working, name), value) < 0,
      );
      if (isNews) await replica.commit(task, { ...task.working, ...fields });
    }),
  );
}
