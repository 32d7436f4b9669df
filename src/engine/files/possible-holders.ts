// A record can arrive before the news of a member that it names. So the member list alone does not
// tell which nodes may have a file.

import { undefinedIf } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import type { Replica } from "../replica/replica.ts";
import type { FetchBlobsDeps } from "./fetch-blobs.ts";

export interface PossibleHoldersDeps extends FetchBlobsDeps {
  readonly replica: Replica;
}

/** Each record may take a read from disk, and the voters of any one of them were given the blob. */
const recordsReadMax = 16;

/** The nodes of this cluster that were given the task's files, whether or not they are known. */
export function namedHolders(record: TaskRecord): readonly NodeId[] {
  const { imported, decided } = record;
  // An import keeps the voters and the owner of another cluster, and a restore keeps the owner.
  if (imported) return imported.isRestored ? [imported.node, ...votersOf(record)] : [imported.node];
  const owner = "owner" in decided.value ? decided.value.owner : undefined;
  return owner === undefined ? votersOf(record) : [...votersOf(record), owner];
}

/** The nodes that may have the blob, although none of `asked` has it. It looks at every task. */
export async function unaskedHolders(
  { replica, members, options }: PossibleHoldersDeps,
  sha256: string,
  asked: readonly NodeId[],
): Promise<readonly NodeId[]> {
  const rows = replica.rows.referringTo(sha256);
  // `recover` removes the unknown nodes of unfinished tasks only, so no others may hold those up.
  const unfinished = rows.filter(({ finishedAt }) => finishedAt === 0);
  const newest = (unfinished.length > 0 ? unfinished : rows)
    .toSorted((a, b) => b.createdAt - a.createdAt)
    .slice(0, recordsReadMax);
  const records = await Promise.all(
    newest.map(({ id }) => replica.fetch(id).catch(undefinedIf("RECORD_DAMAGED"))),
  );
  const named = records.flatMap((record) => (record ? namedHolders(record) : []));
  return [...new Set(named)].filter(
    (node) => node !== options.nodeId && !asked.includes(node) && !members.isRetired(node),
  );
}
