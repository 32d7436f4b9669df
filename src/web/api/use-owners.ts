import type { OwnerView } from "../../core/access/owner.ts";
import { isRestricted } from "../app/caller.ts";
import { useQuery } from "./use-query.ts";

/** Loads rarely, because the node scans its whole index. Empty for a restricted token. */
export function useOwners(): readonly OwnerView[] {
  return useQuery("GET /owner/", isRestricted() ? undefined : {}, { everyMs: 60_000 }).data ?? [];
}
