import type { TaskRequest, RpcResponse, AcceptedDraft } from "../../core/peer/rpc.ts";
import { firstThatFit } from "../base/frame-size.ts";
import type { KeySpace } from "../consensus/key-space.ts";
import type { Votes } from "../consensus/votes.ts";

interface SealKeysDeps {
  readonly votes: Votes;
  readonly keySpace: KeySpace;
}

/** Handles a `seal` request. Returns as many drafts with ids above `after` as fit in one frame. */
export async function handleSeal(
  deps: SealKeysDeps,
  { epoch, after }: Extract<TaskRequest, { kind: "seal" }>,
): Promise<RpcResponse> {
  const accepted = await sealKeys(deps, epoch);
  const remaining = accepted
    .filter(({ record }) => record.id > after)
    .toSorted((a, b) => (a.record.id < b.record.id ? -1 : 1));
  const drafts = firstThatFit(remaining);
  return { kind: "sealed", drafts, ...(drafts === remaining ? {} : { isCut: true }) };
}

/**
 * Stops this voter from creating tasks for new keys in `epoch`, and returns its accepted drafts.
 */
export async function sealKeys(
  { keySpace, votes }: SealKeysDeps,
  epoch: number,
): Promise<readonly AcceptedDraft[]> {
  await keySpace.seal(epoch);
  const accepted: AcceptedDraft[] = [];
  for (const [id, record] of votes.drafts) {
    const vote = votes.get(id, 0);
    if (record.decided.spec.key === undefined || vote?.accepted === undefined) continue;
    accepted.push({ record, ballot: vote.acceptedBallot });
  }
  return accepted;
}
