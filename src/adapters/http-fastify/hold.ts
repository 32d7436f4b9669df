import type { FastifyReply } from "fastify";

import type { Clock } from "../../ports/clock.ts";
import type { BearerControl } from "../../ports/control/access.ts";
import { isRevoked } from "./callers.ts";

/** A long-lived response: a stream or a long poll. */
export interface Hold {
  /** Aborts when the connection closes, the server stops or the caller's token ends. */
  readonly signal: AbortSignal;
  abort(): void;
  /** Must be called when the response ends. */
  release(): void;
}

export interface Holds {
  /** A `finite` response may outlive its token, because a part of it could look complete. */
  hold(reply: FastifyReply, length?: "finite"): Hold;
  open(): number;
}

interface HoldDeps {
  readonly control: BearerControl;
  readonly clock: Clock;
}

const tokenCheckMs = 1_000;

/** Returns a function that ends the watch. A WebSocket has its own, which sends the reason. */
function watchToken({ control, clock }: HoldDeps, { request }: FastifyReply, abort: () => void) {
  if (request.caller?.kind !== "token" || request.routeOptions.config.contract?.isWebSocket)
    return undefined;
  let cancel = clock.after(tokenCheckMs, function check() {
    if (isRevoked(control, request)) abort();
    else cancel = clock.after(tokenCheckMs, check);
  });
  return () => cancel();
}

export function createHolds(deps: HoldDeps, stopping: AbortSignal): Holds {
  const held = new Set<Hold>();
  return {
    open: () => held.size,
    hold(reply, length) {
      const controller = new AbortController();
      const abort = () => {
        controller.abort();
      };
      reply.raw.once("close", abort);
      stopping.addEventListener("abort", abort, { once: true });
      if (stopping.aborted || reply.raw.destroyed) abort();
      const endWatch = length === "finite" ? undefined : watchToken(deps, reply, abort);
      const hold = {
        signal: controller.signal,
        abort,
        release() {
          held.delete(hold);
          endWatch?.();
          reply.raw.off("close", abort);
          stopping.removeEventListener("abort", abort);
        },
      };
      held.add(hold);
      return hold;
    },
  };
}
