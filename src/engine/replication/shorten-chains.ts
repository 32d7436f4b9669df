import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { isLong, shortened } from "../../core/record/chain.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { Loop, Resettable } from "../base/lifecycle.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { errorMessage, isCaughtUp, type Session } from "../base/session.ts";
import { createWorkQueue } from "../base/work-queue.ts";
import type { Replica } from "../replica/replica.ts";
import type { Merger } from "./merge-records.ts";

interface ChainShortenerDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly merger: Merger;
}

/**
 * Shortens the long chains in this node's replica. That changes no digest and needs no message, so
 * it also repairs a record that is already too large to send.
 */
export interface ChainShortener extends Loop, Resettable {
  /** Queues the record if its chain is long. Only needed for an ended task that does not change. */
  consider(record: TaskRecord): void;
}

const recheckMs = 5_000;

export function createChainShortener(deps: ChainShortenerDeps): ChainShortener {
  const { ports, options, replica, merger } = deps;
  const epochsMax = options.chainEpochsMax ?? limits.chainEpochsMax;
  const epochsKept = Math.min(epochsMax, limits.chainEpochsKept);
  const queue = createWorkQueue<TaskId>(deps, {
    name: "chains",
    concurrency: limits.voteMovesMax,
    work: (id) => (isCaughtUp(deps.session) ? shorten(id) : recheckMs),
    // The record's next change queues it again, and so does the scan after a store failure.
    onError(error, task): undefined {
      ports.log.warn("could not shorten a record", { task, reason: errorMessage(error) });
    },
    scan() {
      for (const { working } of replica.liveTasks()) consider(working);
    },
  });

  function consider({ id, chain }: TaskRecord): void {
    if (isLong(chain, epochsMax)) queue.add(id);
  }

  async function shorten(id: TaskId): Promise<undefined> {
    const record = await replica.fetch(id);
    if (record === undefined || !isLong(record.chain, epochsMax)) return;
    // A merge keeps whatever has changed since the record was read.
    await merger.mergeWithoutWaiting([{ ...record, chain: shortened(record.chain, epochsKept) }]);
  }

  replica.onPublished(({ record }) => consider(record));
  return { consider, start: queue.start, stop: queue.stop, reset: queue.reset };
}
