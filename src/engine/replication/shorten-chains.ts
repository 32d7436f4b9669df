import { shortChainsFeature } from "../../core/features.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { isLong, shortened } from "../../core/task/chain.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { Loop, Resettable } from "../base/lifecycle.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { errorMessage, isCaughtUp, type Session } from "../base/session.ts";
import { createWorkQueue } from "../base/work-queue.ts";
import { membersLacking } from "../membership/feature-gate.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import type { Merger } from "./merge-records.ts";

interface ChainShortenerDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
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
    work: (id) => (mayShorten(deps) ? shorten(id) : recheckMs),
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

function mayShorten(deps: ChainShortenerDeps): boolean {
  const { session, members } = deps;
  if (!isCaughtUp(session)) return false;
  // An older node that comes later cannot sync anyway, and must not make the records grow again.
  if (session.hasShortChains) return true;
  return knowsAllMembers(members) && membersLacking(deps, shortChainsFeature).length === 0;
}

/** A node that reaches no peer may have missed a join or a rollback. */
function knowsAllMembers(members: Members): boolean {
  if (members.others().length > 0) return members.isListComplete();
  return members.all().filter(({ status }) => status !== "retired").length === 1;
}
