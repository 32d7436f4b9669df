import { BlanketError } from "../../../core/errors.ts";
import { limits } from "../../../core/limits.ts";
import type { Clock } from "../../../ports/clock.ts";
import { createBreaker } from "./breaker.ts";
import { createTurnGate } from "./turn-gate.ts";

interface RequestSize {
  readonly bytes: number;
  /** 0 for a single task. */
  readonly listed: number;
  /** Copying files takes long on any node. */
  readonly hasFiles?: boolean;
}

/** The submissions that this node has admitted, and has not stored or rejected yet. */
export interface Backlog {
  /**
   * Call this before the body is parsed, so that a refusal is cheap. `body` is undefined for a
   * multipart request, whose files have not been read yet. Undefined if there is room.
   */
  refusal(body: Uint8Array | undefined): Promise<BlanketError> | undefined;
  /** Counts a request until `work` has ended. */
  during<T>(size: RequestSize, work: () => Promise<T>): Promise<T>;
  tasks(): number;
}

/** Even refusals can take all of the CPU time, and reads must not wait behind thousands. */
const refusalsPerTurn = { min: 16, max: 256 };
/** Bounds their memory, since a client can pipeline any number of requests. */
const deferredMax = 4_096;

export function createBacklog(clock: Clock, peerCount: () => number): Backlog {
  const total = { singles: 0, listed: 0, bytes: 0 };
  // Shared, because capturing a stack would be much of the cost of a refusal.
  const overloaded = new BlanketError(
    "REQUESTS_TOO_MANY",
    "the node is overloaded with submissions and did not accept this one; send it again in 1 s.",
    { reason: "OVERLOADED", retryAfterSeconds: 1 },
  );
  const gate = createTurnGate(clock, refusalsPerTurn);
  let deferred = 0;
  const breaker = createBreaker(clock, peerCount);
  async function refuseInTurn(): Promise<BlanketError> {
    deferred += 1;
    if (deferred <= deferredMax) await gate();
    deferred -= 1;
    return overloaded;
  }
  return {
    refusal(body) {
      // Separate limits, so that a flood of arrays does not lock out single tasks, or the reverse.
      const isFull =
        body !== undefined && isArray(body)
          ? total.listed >= limits.backlogListedMax
          : total.singles >= limits.backlogSinglesMax;
      return isFull || total.bytes >= limits.backlogBytesMax || breaker.isOpen()
        ? refuseInTurn()
        : undefined;
    },
    async during({ bytes, listed, hasFiles }, work) {
      const end = listed === 0 && !hasFiles ? breaker.begin() : undefined;
      const add = (sign: number): void => {
        total.bytes += sign * bytes;
        if (listed > 0) total.listed += sign * listed;
        else total.singles += sign;
      };
      add(1);
      try {
        return await work();
      } finally {
        add(-1);
        end?.();
      }
    },
    tasks: () => total.singles + total.listed,
  };
}

const [bracket, brace] = new TextEncoder().encode("[{");

/** Only white space and a byte order mark can precede either byte, in UTF-8 and in UTF-16. */
function isArray(json: Uint8Array): boolean {
  return json.find((byte) => byte === bracket || byte === brace) === bracket;
}
