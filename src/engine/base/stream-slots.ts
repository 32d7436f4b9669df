import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";

/** Places for those who read logs and events on and on. */
export interface StreamSlots {
  /**
   * Takes one; what it gives returns that place, once. A reader that goes away before it has begun
   * never comes to an end, so that its signal returns the place, too. @throws STREAMS_TOO_MANY
   */
  take(signal: AbortSignal): () => void;
}

export function createStreamSlots(): StreamSlots {
  let open = 0;
  return {
    take(signal) {
      const { streamsMax } = limits;
      if (open >= streamsMax) {
        throw new BlanketError(
          "STREAMS_TOO_MANY",
          `${streamsMax} logs and event streams are being followed already; close one, or try again later.`,
          { streamsMax },
        );
      }
      let isTaken = !signal.aborted;
      if (isTaken) open += 1;
      const giveBack = (): void => {
        signal.removeEventListener("abort", giveBack);
        if (isTaken) open -= 1;
        isTaken = false;
      };
      signal.addEventListener("abort", giveBack);
      return giveBack;
    },
  };
}
