import type { TaskRequest, RpcResponse, AcceptedDraft } from "../../core/peer/rpc.ts";
import { firstThatFit } from "../base/frame-size.ts";
import type { KeySpace } from "../consensus/key-space.ts";
import type { Votes } from "../consensus/votes.ts";

interface SealKeysDeps {
  readonly votes: Votes;
  readonly keySpace: KeySpace;
}

/** The drafts behind `after`, as many as one frame holds; without it all, as older nodes ask. */
export async function answerSeal(
  deps: SealKeysDeps,
  { epoch, after }: Extract<TaskRequest, { kind: "seal" }>,
): Promise<RpcResponse> {
  const accepted = await sealKeys(deps, epoch);
  if (after === undefined) return { kind: "sealed", drafts: accepted };
  const left = accepted
    .filter(({ record }) => record.id > after)
    .toSorted((a, b) => (a.record.id < b.record.id ? -1 : 1));
  const drafts = firstThatFit(left);
  return { kind: "sealed", drafts, ...(drafts === left ? {} : { isCut: true }) };
}

/** As a voter: makes no task for a new key at this epoch any more, and tells what it accepted. */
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
