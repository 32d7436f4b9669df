import { limits } from "../../core/limits.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Courier } from "../../ports/courier.ts";

/** The senders load on first use, so that a node without channels starts no slower. */
export function createCourier(
  { clock }: { readonly clock: Clock },
  timeoutMs: number = limits.messageSendMsMax,
): Courier {
  return {
    async send(channel, message) {
      const deadline = AbortSignal.timeout(timeoutMs);
      try {
        if (channel.kind === "mail")
          await (await import("./mail.ts")).sendMail(channel, message, deadline);
        else await (await import("./webhook.ts")).post(channel, message, clock.now(), deadline);
      } catch (error) {
        throw deadline.aborted ? new Error(`no response within ${timeoutMs / 1_000}s`) : error;
      }
    },
  };
}
