import { limits } from "../../core/limits.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Courier } from "../../ports/courier.ts";

interface CourierDeps {
  readonly clock: Clock;
  /** The forward proxy for this address, if any. */
  readonly proxyFor?: (url: URL) => string | undefined;
  /** Called before a message that may need TLS, to bring the trusted CAs up to date. */
  readonly loadCas?: () => void;
}

/** The senders load on first use, so that a node without channels starts no slower. */
export function createCourier(
  { clock, proxyFor, loadCas }: CourierDeps,
  timeoutMs: number = limits.messageSendMsMax,
): Courier {
  return {
    async send(channel, message) {
      const deadline = new AbortController();
      const { signal } = deadline;
      let timer: NodeJS.Timeout | undefined;
      function allow(ms: number, awaited: string): void {
        clearTimeout(timer);
        const error = new Error(`no ${awaited} within ${ms / 1_000}s`);
        timer = setTimeout(() => deadline.abort(error), ms).unref();
      }
      allow(timeoutMs, "response");
      try {
        if (channel.kind === "mail") {
          if (channel.tls !== "none") loadCas?.();
          const handedOver = () => allow(limits.mailConfirmMsMax, "confirmation of the mail");
          await (await import("./mail.ts")).sendMail(channel, message, signal, handedOver);
        } else {
          const facts = { now: clock.now(), signal, proxy: proxyFor?.(new URL(channel.url)) };
          if ([channel.url, facts.proxy].some((url) => url?.startsWith("https:"))) loadCas?.();
          await (await import("./webhook.ts")).call(channel, message, facts);
        }
      } catch (error) {
        throw signal.aborted ? signal.reason : error;
      } finally {
        clearTimeout(timer);
      }
    },
  };
}
