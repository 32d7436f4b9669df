// A ballot can find that a short attempt has ended before the owner's broadcast of its start
// arrives. Stored like that, the task would seem never to have run, and a client that waits for it
// would skip its log and outputs.

import type { NodeId } from "../../core/ids.ts";
import { newestAttempts } from "../../core/record/attempts.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { ProposalResult } from "../../core/register/proposal.ts";
import type { Members } from "../membership/members.ts";
import { fetchRecords } from "../membership/record-rpc.ts";

interface MissedStartDeps {
  readonly self: NodeId;
  readonly members: Members;
}

export type Starts = TaskRecord["started"];

/** The starts that the owner knows of, if the last one is missing here and the owner responds. */
export async function fetchMissedStart(
  { self, members }: MissedStartDeps,
  { id, started }: TaskRecord,
  result: ProposalResult,
): Promise<Starts | undefined> {
  if (result.kind !== "decided" || result.value.phase !== "CLOSED") return undefined;
  const { n, owner, outcome } = result.value;
  const hasExited = (outcome?.exitCode ?? outcome?.signal) !== undefined;
  if (!hasExited || n in started) return undefined;
  if (owner === undefined || owner === self || !members.isAlive(owner)) return undefined;
  const { records } = await fetchRecords(members.rpc, owner, [id]);
  return records[0]?.started;
}

/** Keeps the starts that this node has, so that a conflicting one raises its alarm in the join. */
export function withStarts(record: TaskRecord, starts: Starts | undefined): TaskRecord {
  return starts ? { ...record, started: newestAttempts({ ...starts, ...record.started }) } : record;
}
