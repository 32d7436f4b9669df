import type { RemovalPreview } from "../../core/membership/removal.ts";
import { counted } from "../../present/count.ts";
import { shortId } from "../present/short-id.ts";
import type { Finding } from "./finding.ts";

/** Reports the records that have no quorum. `preview` is that of removing no node. */
export function voteFindings(preview: RemovalPreview | undefined): readonly Finding[] {
  if (preview === undefined) return [];
  const { stranded, strandedIds, strandedRecords, blocked, blockedBy } = preview;
  const more = stranded > strandedIds.length ? ` and ${stranded - strandedIds.length} more` : "";
  const ids = strandedIds.map(shortId).join(", ") + more;
  const findings: readonly (Finding | false)[] = [
    stranded > 0 && {
      about: "votes",
      state: "bad",
      text: `${counted(stranded, "task")} stranded, because too many voters were removed: ${ids}; run blanket retry --force or blanket cancel --force on each`,
    },
    strandedRecords > 0 && {
      about: "votes",
      state: "bad",
      text: `too many voters of ${counted(strandedRecords, "record")} (schedules, secrets or task types) were removed; a node takes over once all others are reachable, so start or remove those that are dead`,
    },
    blocked > 0 && {
      about: "votes",
      state: "note",
      text: `${counted(blocked, "task")} HELD until the return of ${blockedBy.join(" or ")}`,
    },
  ];
  return findings.filter((finding) => finding !== false);
}
