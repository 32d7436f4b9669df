import { epochOf } from "../../../src/core/record/chain.ts";
import type { TaskRecord } from "../../../src/core/record/record.ts";
import { compareBallots, quorum } from "../../../src/core/register/value.ts";
import { type Cluster, keySpace, votersOf } from "../cluster.ts";

/**
 * What is left of a record on the disks at this moment. Every excuse for damage is one of these
 * facts, and docs/protocol.md lists them under "Exceptions".
 */

/** The copy that knows the most epochs, whether or not its node can read it. */
export function recordOf({ machines }: Cluster, id: string): TaskRecord | undefined {
  return machines
    .flatMap(({ disk }) => disk().get("task", id) ?? [])
    .toSorted((one, other) => epochOf(other) - epochOf(one))[0];
}

export function hasKeyOrName(cluster: Cluster, id: string): boolean {
  const spec = recordOf(cluster, id)?.decided.spec;
  return spec?.key !== undefined || spec?.named !== undefined;
}

/** Whether some disk has the record, and every copy is damaged. */
export function isUnreadable({ machines }: Cluster, id: string): boolean {
  const holders = machines.filter(({ disk }) => disk().get("task", id) !== undefined);
  return holders.length > 0 && holders.every(({ disk }) => disk().isDamaged("task", id));
}

function voteKey(cluster: Cluster, id: string): string {
  const record = recordOf(cluster, id);
  return `${id}/${record === undefined ? 0 : epochOf(record)}`;
}

/** Whether a majority of its voters has lost its disk, or has a damaged vote. */
export function lacksQuorum(cluster: Cluster, id: string): boolean {
  // The key space votes on a name that has no record yet.
  const record = recordOf(cluster, id) ?? recordOf(cluster, keySpace);
  if (record === undefined) return false;
  const voters = votersOf(cluster, record);
  const vote = voteKey(cluster, id);
  const sound = voters.filter((voter) => voter && !voter.disk().isDamaged("register", vote));
  return sound.length < quorum(voters.length);
}

/** Whether the key was reused, and the highest vote is for the first task, whose spec is lost. */
function isOutvotedByFirstUse(cluster: Cluster, id: string): boolean {
  const { value, spec } = recordOf(cluster, id)?.decided ?? {};
  if (value === undefined || spec?.key === undefined) return false;
  const key = voteKey(cluster, id);
  const [highest] = cluster.machines
    .flatMap(({ disk }) => {
      const vote = disk().get("register", key);
      return vote ? { ...vote, isSpecLost: disk().wasDamaged("task", id) } : [];
    })
    .toSorted((a, b) => compareBallots(b.acceptedBallot, a.acceptedBallot));
  if (highest?.isSpecLost !== true) return false;
  return (
    highest.accepted?.rev === 0 && value.rev === 0 && highest.accepted.specHash !== value.specHash
  );
}

/** Whether damage keeps the cluster from ever deciding anything about the record again. */
export function isBeyondRepair(cluster: Cluster, id: string): boolean {
  if (isUnreadable(cluster, id) || isOutvotedByFirstUse(cluster, id)) return true;
  // A pending submission becomes a record only through the key space.
  const isPending = cluster.machines.some(({ disk }) => disk().get("pending", id) !== undefined);
  if (isPending && recordOf(cluster, id) === undefined) return isBeyondRepair(cluster, keySpace);
  const vote = voteKey(cluster, id);
  const hasDamagedVote = cluster.machines.some(({ disk }) => disk().isDamaged("register", vote));
  return hasDamagedVote && lacksQuorum(cluster, id);
}

/**
 * The members that no node can read: those of a group, of the groups in it, and of the nested runs
 * that it resumes.
 */
export function unreadableMembers(cluster: Cluster, group: string): readonly string[] {
  const { decided, retryOf } = recordOf(cluster, group) ?? {};
  const resumed = decided?.spec.resumes && retryOf ? unreadableMembers(cluster, retryOf) : [];
  const isInside = (id: string): boolean => {
    const parent = recordOf(cluster, id)?.decided.spec.member?.group;
    return parent !== undefined && (parent === group || isInside(parent));
  };
  return [...resumed, ...unreadable(cluster).filter(isInside)];
}

export function unreadableCleanups(cluster: Cluster, task: string): readonly string[] {
  return unreadable(cluster).filter(
    (id) => recordOf(cluster, id)?.decided.spec.cleanupOf?.id === task,
  );
}

export function unreadable(cluster: Cluster): readonly string[] {
  const damaged = cluster.machines.flatMap(({ disk }) => disk().damagedKeys("task"));
  return damaged.filter((id) => isUnreadable(cluster, id));
}
