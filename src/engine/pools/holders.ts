import { undefinedIf } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import type { Permit } from "../../core/pool/pool.ts";
import { type PermitState, permitState } from "../../core/pool/step.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { EngineOptions } from "../base/ports.ts";
import type { Decisions } from "../consensus/decisions.ts";
import type { Runs } from "../execution/runs.ts";
import type { UnrecordedAttempts } from "../execution/unrecorded-attempts.ts";
import type { Members } from "../membership/members.ts";
import { fetchRecords } from "../membership/record-rpc.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { Replica } from "../replica/replica.ts";
import type { Merger } from "../replication/merge-records.ts";

export interface HoldersDeps {
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly pendingSubmissions: PendingSubmissions;
  readonly members: Members;
  readonly decisions: Decisions;
  readonly runs: Runs;
  readonly unrecorded: UnrecordedAttempts;
  readonly merger: Merger;
}

/** A permit, and what this node knows about its task. */
export interface Holder {
  readonly permit: Permit;
  readonly record: TaskRecord | undefined;
  readonly state: PermitState;
}

export async function holdersOf(
  deps: HoldersDeps,
  permits: readonly Permit[],
): Promise<readonly Holder[]> {
  const records = await Promise.all(permits.map(([id]) => recordOf(deps, id)));
  return permits.map((permit, index) => {
    const record = records[index];
    const state = permitState(permit, record);
    const hasEnded = state === "abandoned" && record !== undefined && isGone(deps, record);
    return { permit, record, state: hasEnded ? "spent" : state };
  });
}

async function recordOf(
  { replica, pendingSubmissions }: HoldersDeps,
  id: TaskId,
): Promise<TaskRecord | undefined> {
  // A pending submission has the same id as its key's task, but is a different record.
  if (pendingSubmissions.has(id)) return undefined;
  return replica.fetch(id).catch(undefinedIf("RECORD_DAMAGED"));
}

/**
 * Whether an abandoned attempt is known not to run. One that was lost with its machine leaves no
 * late outcome, so only its owner can tell.
 */
function isGone(deps: HoldersDeps, { id, decided: { value } }: TaskRecord): boolean {
  const { options, members, runs, unrecorded, decisions } = deps;
  if (value.phase !== "CLOSED" || value.owner === undefined) return true;
  if (value.owner !== options.nodeId) return members.isRetired(value.owner);
  return !runs.has(id, value.n) && !unrecorded.has(id) && !decisions.isBusy(id);
}

/**
 * Fetches the records of these holders from the other nodes. Returns the tasks that no member has.
 * The node that granted a permit had its task on disk, so such a task has been deleted.
 */
export async function findDeleted(
  { options, members, merger }: HoldersDeps,
  holders: readonly Holder[],
): Promise<readonly TaskId[]> {
  if (holders.length === 0) return [];
  const ids = holders.map(({ permit: [id] }) => id);
  const asked = members.others().filter((node) => !members.isStoreless(node));
  const answers = await Promise.all(asked.map((node) => fetchRecords(members.rpc, node, ids)));
  const { ids: found } = await merger.merge(answers.flatMap(({ records }) => records));
  const isEveryone = members
    .all()
    .every(
      ({ member: { id } }) => id === options.nodeId || asked.includes(id) || members.isRetired(id),
    );
  if (!isEveryone || !answers.every(({ isWhole }) => isWhole)) return [];
  return holders.flatMap(({ permit: [id], record }) => (record || found.includes(id) ? [] : id));
}
