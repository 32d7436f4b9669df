import type { CreateRequest } from "../register/messages.ts";
import type { Value } from "../register/value.ts";
import { currentEpoch, epochOf } from "./chain.ts";
import type { TaskRecord } from "./record.ts";

/**
 * Builds the Create request for the record's newest epoch. The origin, or the node that moves the
 * task, sends it to that epoch's voters. `accept` is piggybacked if the origin claims immediately.
 */
export function createRequestOf(record: TaskRecord, accept?: Value): CreateRequest | undefined {
  const { id, origin, boot, seq, fast, decided } = record;
  const last = currentEpoch(record);
  if (last === undefined) return undefined;
  const content = { hash: last.init.specHash, spec: decided.spec };
  return {
    kind: "create",
    id,
    epoch: epochOf(record),
    origin,
    boot,
    seq,
    voters: last.voters,
    ...(fast === undefined ? {} : { fast }),
    init: last.init,
    content,
    ...(accept === undefined ? {} : { accept }),
  };
}
