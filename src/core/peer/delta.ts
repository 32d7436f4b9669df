import type { TaskId } from "../ids.ts";
import type { Chain } from "../record/chain.ts";
import type { Started, TaskRecord } from "../record/record.ts";
import type { Outcome, Value } from "../register/value.ts";
import type { LivePack } from "../spec/pack.ts";
import type { LiveFailure } from "../task/shell-verdict.ts";

/**
 * An update to one task, broadcast by a node that has it on disk. Receivers join it with their own
 * record, so it may arrive late, twice or out of order.
 */
export type Delta =
  /** The whole record. */
  | { readonly kind: "task"; readonly record: TaskRecord }
  /** Only the changed parts. A receiver that lacks the record fetches it. */
  | {
      readonly kind: "change";
      readonly id: TaskId;
      readonly decided?: { readonly epoch: number; readonly value: Value };
      readonly chain?: Chain;
      readonly started?: Readonly<Record<number, Started>>;
      readonly ended?: Readonly<Record<number, Outcome>>;
      readonly late?: Readonly<Record<number, Outcome>>;
      readonly removed?: boolean;
      readonly forced?: boolean;
    }
  /** The progress that a running attempt reports. Kept in memory only. */
  | {
      readonly kind: "progress";
      readonly id: TaskId;
      /** 0 to 100. */
      readonly percent: number;
      readonly note: string | null;
      readonly pack?: LivePack;
      readonly failure?: LiveFailure;
    };
