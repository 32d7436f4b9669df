import { BlanketError } from "../../../core/errors.ts";
import type { RetryOptions } from "../../../core/group/view.ts";
import { shortIdDigits } from "../../../core/ids.ts";
import type { TaskRecord } from "../../../core/record/record.ts";
import { isGroup } from "../../../core/spec/kinds.ts";
import type { CleanupIndex } from "../../replica/cleanup-index.ts";
import type { Replica } from "../../replica/replica.ts";
import { outermostGroup } from "../../replica/root-task.ts";

export interface CleanupsDeps {
  readonly replica: Replica;
  readonly cleanupIndex: CleanupIndex;
}

/**
 * A cleanup that restores a database would undo the work of a retry that overtakes it.
 * @throws TRANSITION_ILLEGAL
 */
export async function assertMembersCleanedUp(
  { replica, cleanupIndex }: CleanupsDeps,
  { id, decided }: TaskRecord,
  { isDryRun }: RetryOptions,
): Promise<void> {
  // A single task waits for its cleanup, and `--force` waits for nothing.
  if (isDryRun || !isGroup(decided.spec) || decided.value.phase !== "CLOSED") return;
  const cleaned = [...cleanupIndex.owed];
  for (const { working } of replica.liveTasks()) {
    const { cleanupOf } = working.decided.spec;
    if (cleanupOf !== undefined) cleaned.push(cleanupOf.id);
  }
  for (const member of cleaned) {
    const row = replica.rows.get(member);
    if (row === undefined || outermostGroup(replica, row).id !== id) continue;
    const record = await replica.fetch(member);
    const cleanup = record && cleanupIndex.unended(record);
    if (cleanup === undefined) continue;
    const message = `${id} cannot be retried until the cleanup of its failed task has ended; run \`blanket wait ${cleanup.slice(0, shortIdDigits)}\`, and try again.`;
    throw new BlanketError("TRANSITION_ILLEGAL", message, { id, cleanup });
  }
}
