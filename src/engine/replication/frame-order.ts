import type { NodeId } from "../../core/ids.ts";
import type { BroadcastFrame } from "../../core/peer/message.ts";
import type { Clock } from "../../ports/clock.ts";

/** Restores the order of each sender's broadcast frames, which gossip sends on different paths. */
export interface FrameOrder {
  receive(from: NodeId, frame: BroadcastFrame): void;
  /** Delivers the sender's waiting frames, and accepts any number from it next. */
  forget(from: NodeId): void;
}

export interface FrameListener {
  /** `isLate` if a later frame of the sender has been delivered. It may then be a duplicate. */
  frame(from: NodeId, frame: BroadcastFrame, isLate: boolean): void;
  missed(from: NodeId, count: number): void;
}

/** How long frames wait for an earlier one, and how many may wait for each sender. */
const waitMs = 250;
const waitingMax = 256;

interface Sender {
  readonly boot: number | undefined;
  delivered: number;
  readonly waiting: Map<number, BroadcastFrame>;
  cancel: (() => void) | undefined;
}

export function createFrameOrder(clock: Clock, listener: FrameListener): FrameOrder {
  const senders = new Map<NodeId, Sender>();

  /** Delivers the frames that are next in order. With `skipsGaps`, delivers all. */
  function release(from: NodeId, sender: Sender, skipsGaps: boolean): void {
    for (const [number, frame] of [...sender.waiting].toSorted(([a], [b]) => a - b)) {
      const gap = number - sender.delivered - 1;
      if (gap > 0 && !skipsGaps) break;
      if (gap > 0) listener.missed(from, gap);
      sender.delivered = number;
      sender.waiting.delete(number);
      listener.frame(from, frame, false);
    }
    if (sender.waiting.size > 0) {
      sender.cancel ??= clock.after(waitMs, () => release(from, sender, true));
    } else {
      sender.cancel?.();
      sender.cancel = undefined;
    }
  }

  function forget(from: NodeId): void {
    const sender = senders.get(from);
    senders.delete(from);
    if (sender !== undefined) release(from, sender, true);
  }

  return {
    receive(from, frame) {
      const { boot, number } = frame;
      if ((boot ?? 0) > (senders.get(from)?.boot ?? 0)) forget(from);
      const sender = senders.get(from) ?? {
        boot,
        delivered: number - 1,
        waiting: new Map<number, BroadcastFrame>(),
        cancel: undefined,
      };
      senders.set(from, sender);
      if (boot !== sender.boot || number <= sender.delivered)
        return listener.frame(from, frame, true);
      sender.waiting.set(number, frame);
      // A frame without a boot came on the control stream, so nothing can follow that is earlier.
      release(from, sender, boot === undefined || sender.waiting.size > waitingMax);
    },
    forget,
  };
}
