import type { Clock } from "../../../ports/clock.ts";

/** Times the pings of one control stream. They have no numbers, so replies match by order. */
export interface Pings {
  send(): Promise<number | undefined>;
  replied(): void;
  /** The stream has ended, so no more replies will come. */
  end(): void;
  lastMs(): number | undefined;
}

/** A peer whose send buffer is full drops its reply. A transfer must not wait for that forever. */
const replyMsMax = 15_000;

/** `write` sends a ping, and returns false if it cannot. */
export function createPings(clock: Clock, write: () => boolean): Pings {
  const open: { readonly sentAt: number; settle(roundTripMs?: number): void }[] = [];
  let lastMs: number | undefined;
  return {
    async send() {
      if (!write()) return undefined;
      const { promise, resolve } = Promise.withResolvers<number | undefined>();
      // An overdue ping keeps its place, because its reply may still come.
      open.push({ sentAt: clock.monotonic(), settle: resolve });
      return promise.finally(clock.after(replyMsMax, () => resolve(undefined)));
    },
    replied() {
      const ping = open.shift();
      if (ping === undefined) return;
      lastMs = clock.monotonic() - ping.sentAt;
      ping.settle(lastMs);
    },
    end() {
      for (const ping of open.splice(0)) ping.settle();
    },
    lastMs: () => lastMs,
  };
}
