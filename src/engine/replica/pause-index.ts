import { addressee, channelOf, publicError } from "../../core/notify/recipients.ts";
import type { ShownPause } from "../../core/notify/view.ts";
import { deliveryState, type Receipt } from "../../core/record/receipt.ts";
import type { TaskRecord } from "../../core/record/record.ts";

/**
 * The pauses that receipts report, so that every node can show them. Only the message that probed
 * a receiver has such a receipt.
 */
export interface PauseIndex {
  note(record: TaskRecord, recipient: string, receipt: Receipt): void;
  /** The pause of a person's messages, or without `account` of those to the fixed addresses. */
  find(channel: string, account: string | undefined, now: number): ShownPause | undefined;
  clear(): void;
}

/** What is known about a whole channel, or about one of its destinations. */
interface Reports {
  deliveredAt: number;
  /** The latest pause of each node. */
  readonly byNode: Map<string, ShownPause & { readonly at: number }>;
}

export function createPauseIndex(): PauseIndex {
  const all = new Map<string, Reports>();

  function reportsOf(key: string): Reports {
    const reports = all.get(key) ?? { deliveredAt: 0, byNode: new Map() };
    all.set(key, reports);
    return reports;
  }

  /** It ends when the first of the nodes tries again. */
  function current(key: string, now: number): ShownPause | undefined {
    const { deliveredAt = 0, byNode } = all.get(key) ?? {};
    return [...(byNode?.values() ?? [])]
      .filter(({ at, until }) => at >= deliveredAt && until > now)
      .toSorted((a, b) => a.until - b.until)[0];
  }

  return {
    note(record, recipient, receipt) {
      const { at, node, pausedUntil: until, withheld } = receipt;
      const channel = channelOf(recipient);
      const own = ownKey(channel, addressee(record, recipient));
      if (until !== undefined) {
        const { byNode } = reportsOf(receipt.pausesOnlyRecipient === true ? own : channel);
        const error = publicError(record, recipient, receipt) ?? "";
        if (at >= (byNode.get(node)?.at ?? 0)) byNode.set(node, { at, until, error });
      } else if (deliveryState(receipt) === "delivered" && withheld === undefined) {
        for (const reports of [channel, own].map(reportsOf))
          reports.deliveredAt = Math.max(reports.deliveredAt, at);
      }
    },
    find: (channel, account, now) =>
      [channel, ownKey(channel, account)]
        .flatMap((key) => current(key, now) ?? [])
        .toSorted((a, b) => b.until - a.until)[0],
    clear: () => all.clear(),
  };
}

/** No channel's name has a slash. */
function ownKey(channel: string, account = ""): string {
  return `${channel}/${account}`;
}
