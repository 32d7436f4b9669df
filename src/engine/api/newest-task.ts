import type { TaskRecord } from "../../core/record/record.ts";
import { sleep } from "../../core/sleep.ts";
import type { TaskFilter, TaskPage } from "../../core/task/filter.ts";
import type { EnginePorts } from "../base/ports.ts";
import { clockOffsetMs } from "../membership/cluster-time.ts";
import type { Members } from "../membership/members.ts";
import type { Listing } from "../query/listing.ts";
import type { AntiEntropy } from "../replication/anti-entropy.ts";

export interface NewestTaskDeps {
  readonly ports: EnginePorts;
  readonly members: Members;
  readonly antiEntropy: AntiEntropy;
  readonly listing: Listing;
}

/** With up to this many peers, no change waits for a batch. */
const unbatchedPeersMax = 3;
const syncMsMax = 300;
/** The most tasks that are compared if a node's clock is ahead. */
const rivalsMax = 500;

/** Whether a list is the query with which clients resolve `last`. */
export function asksForLast({ automatic }: TaskFilter, page: TaskPage): boolean {
  const isFirstPage = page.offset === 0 && page.after === undefined;
  return automatic === false && page.newestFirst && page.limit === 1 && isFirstPage;
}

/** The task that was submitted last, despite batches and clocks that are ahead. */
export async function newestTask(
  { ports: { clock }, members, antiEntropy, listing }: NewestTaskDeps,
  filter: TaskFilter,
): Promise<readonly TaskRecord[]> {
  const peers = members.others();
  if (peers.length > unbatchedPeersMax) {
    const synced = Promise.allSettled(peers.map(antiEntropy.syncWith));
    await Promise.race([synced, sleep(clock, syncMsMax)]);
  }
  function submittedAt({ origin, createdAt }: TaskRecord): number {
    const seen = members.find(origin);
    return createdAt - Math.max(0, (seen && clockOffsetMs(clock, seen)) ?? 0);
  }
  const page = { limit: 1, offset: 0, newestFirst: true };
  const [first] = await listing.page(filter, page);
  if (first === undefined) return [];
  const createdAfter = Math.max(submittedAt(first), filter.createdAfter ?? 0);
  const rivals = await listing.page({ ...filter, createdAfter }, { ...page, limit: rivalsMax });
  return rivals.toSorted((a, b) => submittedAt(b) - submittedAt(a)).slice(0, 1);
}
