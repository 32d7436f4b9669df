import type { FastifyInstance } from "fastify";

import { BlanketError } from "../../../core/errors.ts";
import { limits } from "../../../core/limits.ts";
import { sleep } from "../../../core/sleep.ts";
import type { Clock } from "../../../ports/clock.ts";
import { createBudget } from "./budget.ts";

/**
 * Runs `send`, which builds and sends a long list, after earlier ones and when there is memory for
 * the response.
 * @throws REQUESTS_TOO_MANY
 */
export type SendLongList = (send: () => Promise<void>) => Promise<void>;

const pollMs = 10;

/**
 * Bounds the memory of responses that clients have not read. Streams need no bound here, because
 * backpressure pauses them. The response to a change is counted but never refused.
 */
export function boundUnreadResponses(app: FastifyInstance, clock: Clock): SendLongList {
  const budget = createBudget(clock, limits.unreadResponsesBytesMax);
  let changedAt = 0;
  let last: Promise<unknown> = Promise.resolve();

  function isFull(): boolean {
    budget.reclaim(limits.unreadResponseMsMax);
    return budget.isExceeded();
  }

  app.addHook("onSend", (request, reply, payload, done) => {
    const bytes = typeof payload === "string" ? payload.length : 0;
    const isHeld = bytes >= limits.unreadResponseBytesMin && !request.socket.destroyed;
    if (!isHeld || request.method === "HEAD") return done(null, payload);
    if (isFull() && request.method === "GET") return done(tooManyUnread());
    const share = budget.open(() => request.socket.destroy());
    share.add(bytes);
    changedAt = clock.monotonic();
    reply.raw.once("close", () => {
      share.release();
      changedAt = clock.monotonic();
    });
    return done(null, payload);
  });

  async function whenFree(send: () => Promise<void>): Promise<void> {
    while (isFull()) {
      if (clock.monotonic() - changedAt >= limits.listWaitMsMax) throw tooManyUnread();
      await sleep(clock, pollMs);
    }
    await send();
  }

  return (send) => {
    const sent = last.then(() => whenFree(send));
    last = sent.catch(() => undefined);
    return sent;
  };
}

function tooManyUnread(): BlanketError {
  const bytesMax = limits.unreadResponsesBytesMax;
  return new BlanketError(
    "REQUESTS_TOO_MANY",
    `responses that clients have not read exceed ${bytesMax / 1_048_576} MiB on this node; retry later, or ask for a smaller page.`,
    { bytesMax },
  );
}
