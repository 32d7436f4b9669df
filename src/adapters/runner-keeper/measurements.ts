import type { RunName } from "../../contract/keeper/line-fields.ts";
import type { LiveUsage } from "../../core/resources/usage.ts";
import { attemptKey } from "../../core/store/journal.ts";
import type { Clock } from "../../ports/clock.ts";

/** Requests for live usage that a keeper has not answered yet. */
export interface Measurements {
  /** Calls `send` unless the same request is already open. */
  ask(name: RunName, send: () => void): Promise<LiveUsage | undefined>;
  answer(name: RunName, usage: LiveUsage | undefined): void;
}

/** Usage is only displayed, so a caller does not wait for a keeper that is stuck or gone. */
const answerWithinMs = 2_000;

interface Request {
  readonly result: PromiseWithResolvers<LiveUsage | undefined>;
  readonly cancelTimeout: () => void;
}

export function createMeasurements(clock: Clock): Measurements {
  const open = new Map<string, Request>();

  function answer({ id, attempt }: RunName, usage: LiveUsage | undefined): void {
    const request = open.get(attemptKey(id, attempt));
    open.delete(attemptKey(id, attempt));
    request?.cancelTimeout();
    request?.result.resolve(usage);
  }

  return {
    ask(name, send) {
      const key = attemptKey(name.id, name.attempt);
      let request = open.get(key);
      if (request === undefined) {
        const cancelTimeout = clock.after(answerWithinMs, () => answer(name, undefined));
        request = { result: Promise.withResolvers(), cancelTimeout };
        open.set(key, request);
        send();
      }
      return request.result.promise;
    },
    answer,
  };
}
