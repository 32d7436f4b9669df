import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { EvacuationProgress } from "../../core/membership/removal.ts";
import { votersOf } from "../../core/record/record.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import type { EngineOptions } from "../base/ports.ts";
import { assertReady, type Session } from "../base/session.ts";
import type { KeySpace } from "../consensus/key-space.ts";
import type { Votes } from "../consensus/votes.ts";
import type { Copies } from "../copies/copies.ts";
import type { Runs } from "../execution/runs.ts";
import type { HoursSync } from "../hours/sync.ts";
import type { Members } from "../membership/members.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { Replica } from "../replica/replica.ts";
import type { AntiEntropy } from "../replication/anti-entropy.ts";
import { type DataCopiesDeps, versionsToMove } from "./data-copies.ts";
import { hasQuorum, openRecords } from "./held-votes.ts";

export interface ProgressDeps extends DataCopiesDeps {
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly pendingSubmissions: PendingSubmissions;
  readonly members: Members;
  readonly votes: Votes;
  readonly keySpace: KeySpace;
  readonly runs: Runs;
  readonly antiEntropy: AntiEntropy;
  readonly hoursSync: HoursSync;
  readonly copies: Copies;
}

/**
 * Reports the progress of this node's evacuation. Before it reports that the node is safe to
 * remove, it syncs with every node that stays and counts again. The others then have all of its
 * records and hours, and it has learned of any vote that it had missed.
 * @throws TRANSITION_ILLEGAL if this node is not leaving
 */
export async function evacuationProgress(deps: ProgressDeps): Promise<EvacuationProgress> {
  const { members, session, options } = deps;
  assertReady(deps);
  if (!session.isLeaving) {
    throw new BlanketError(
      "TRANSITION_ILLEGAL",
      `${options.name} is not being evacuated; run \`blanket drain ${options.name} --evacuate\`.`,
      { node: options.name },
    );
  }
  const before = count(deps);
  if (!before.isSafe) return before;
  const synced = await Promise.all(stayers(members).map(deps.antiEntropy.syncWith));
  synced.push(...(await Promise.all(stayers(members).map(deps.hoursSync.send))));
  const after = count(deps);
  return { ...after, isSafe: after.isSafe && synced.every(Boolean) };
}

function stayers(members: Members): readonly NodeId[] {
  return members
    .others()
    .filter((id) => !members.isLeaving(id) && members.find(id)?.member.syncing === false);
}

function count(deps: ProgressDeps): EvacuationProgress {
  const { members, session } = deps;
  const voterSets = heldVoterSets(deps);
  const versions = versionsToMove(deps);
  const work = {
    running: countRunning(deps),
    votes: voterSets.length + countUndecided(deps),
    files: deps.copies.remaining(),
    ...(versions.length > 0 && { data: versions.length }),
  };
  const problem =
    problemOf(members, voterSets) ?? deps.copies.problem() ?? dataProblem(session, versions);
  const isDone = Object.values(work).every((left) => left === 0);
  const isCurrent = session.isLeaving && session.isRecovered && session.phase === "ready";
  const isSafe = isDone && isCurrent && problem === undefined;
  return { isSafe, ...work, ...(problem !== undefined && { problem }) };
}

function dataProblem({ keeperRefusals }: Session, versions: readonly string[]): string | undefined {
  const version = versions.find((each) => keeperRefusals.has(each));
  return version && `no other node can keep ${version}: ${keeperRefusals.get(version)}`;
}

/** The voters of each record that this node votes on. A stranded record needs no node any more. */
function heldVoterSets(deps: ProgressDeps): readonly (readonly NodeId[])[] {
  const { members, keySpace } = deps;
  const self = deps.options.nodeId;
  const keyVoters = keySpace.voters()?.voters ?? [];
  return openRecords(deps, new Set([self]))
    .filter(({ isHandingOver }) => isHandingOver !== true)
    .map(({ working }) => votersOf(working))
    .filter((voters) => hasQuorum(voters, (id) => !members.isRetired(id)))
    .concat(keyVoters.includes(self) ? [keyVoters] : []);
}

/** Pending submissions and uncommitted drafts. Keyed drafts move with the key space. */
function countUndecided({ pendingSubmissions, votes }: ProgressDeps): number {
  const drafts = [...votes.drafts.values()].filter(({ decided }) => decided.spec.key === undefined);
  return pendingSubmissions.all().length + drafts.length;
}

/** A claim counts until its outcome is on disk, because only then are its files queued. */
function countRunning({ replica, runs, options }: ProgressDeps): number {
  let claimed = 0;
  for (const { working, published } of replica.liveTasks()) {
    const isOwn =
      isClaimedBy(working.decided.value, options.nodeId) ||
      isClaimedBy(published?.decided.value, options.nodeId);
    if (isOwn && !working.forced && !working.removed) claimed += 1;
  }
  return Math.max(claimed, runs.count());
}

function problemOf(
  members: Members,
  voterSets: readonly (readonly NodeId[])[],
): string | undefined {
  if (stayers(members).length === 0) return "no node that stays is reachable and in sync";
  if (voterSets.length > 0 && stayers(members).every(members.sleeps))
    return "only machines that sleep are reachable, and they take no votes";
  const blocked = voterSets.find((voters) => !hasQuorum(voters, members.isAlive));
  return blocked && `a vote cannot move because ${members.whyUndecided(blocked) ?? ""}`;
}
