import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";

/** Limits the number of open log and event streams. */
export interface StreamSlots {
  /**
   * Takes a slot and returns an idempotent function that releases it. Aborting `signal` also
   * releases it, because a stream that is never read never runs its cleanup.
   * @throws STREAMS_TOO_MANY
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
          `the limit of ${streamsMax} open log and event streams has been reached; close one, or try again later.`,
          { streamsMax },
        );
      }
      let isTaken = !signal.aborted;
      if (isTaken) open += 1;
      const release = (): void => {
        signal.removeEventListener("abort", release);
        if (isTaken) open -= 1;
        isTaken = false;
      };
      signal.addEventListener("abort", release);
      return release;
    },
  };
}
