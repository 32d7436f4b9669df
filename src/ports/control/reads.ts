import type { Read, ReadsRequest } from "../../core/peer/reads.ts";

export interface ReadsControl {
  /**
   * Streams one `ReadAnswer` for each read, in order, as lines of JSON. `admit` throws if the
   * caller may not read a task.
   * @throws QUERY_INVALID, STREAMS_TOO_MANY
   */
  readMany(
    request: ReadsRequest,
    admit: (read: Read) => Promise<void>,
    signal: AbortSignal,
  ): AsyncIterable<Uint8Array>;
}
