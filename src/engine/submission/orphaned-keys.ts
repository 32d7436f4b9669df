import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import type { KeySpace } from "../consensus/key-space.ts";
import type { Votes } from "../consensus/votes.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";

export interface OrphanedKeysDeps {
  readonly replica: Replica;
  readonly members: Members;
  readonly votes: Votes;
  readonly keySpace: KeySpace;
}

/**
 * The keyed tasks that this voter has accepted, and whose origin was removed before it sent their
 * record. The origin may have acknowledged them. A move of the key space creates those that were
 * accepted by its former voters.
 */
export function orphanedDrafts(deps: OrphanedKeysDeps): readonly TaskRecord[] {
  const { replica, members, votes, keySpace } = deps;
  return [...votes.drafts.values()].filter(
    (draft) =>
      draft.decided.spec.key !== undefined &&
      members.isRetired(draft.origin) &&
      keySpace.isVoter(votersOf(draft)) &&
      !replica.damaged.has(draft.id) &&
      (replica.live(draft.id) ?? replica.rows.get(draft.id)) === undefined,
  );
}
