import { BlanketError } from "../../../core/errors.ts";
import type { RetryOptions } from "../../../core/group/view.ts";
import { shortIdDigits, type TaskId } from "../../../core/ids.ts";
import type { TaskRecord } from "../../../core/record/record.ts";
import { sleep } from "../../../core/sleep.ts";
import { isGroup } from "../../../core/spec/kinds.ts";
import type { EnginePorts } from "../../base/ports.ts";
import type { CleanupIndex } from "../../replica/cleanup-index.ts";
import type { Replica } from "../../replica/replica.ts";
import { outermostGroup } from "../../replica/root-task.ts";

export interface CleanupsDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
  readonly cleanupIndex: CleanupIndex;
}

/** Enough for most cleanups, and well below a client's idle timeout. */
const waitMsMax = 10_000;
const pollMs = 250;

/**
 * A cleanup that restores a database would undo the work of a retry that overtakes it.
 * @throws TRANSITION_ILLEGAL if one takes too long
 */
export async function awaitMemberCleanups(
  deps: CleanupsDeps,
  { id, decided }: TaskRecord,
  { isDryRun }: RetryOptions,
): Promise<void> {
  // The retry of a single task depends on its cleanup, and `--force` waits for nothing.
  if (isDryRun || !isGroup(decided.spec) || decided.value.phase !== "CLOSED") return;
  for (let waitedMs = 0; ; waitedMs += pollMs) {
    const cleanup = await unendedCleanupIn(deps, id);
    if (cleanup === undefined) return;
    if (waitedMs >= waitMsMax) {
      const message = `${id} cannot be retried until the cleanup of its failed task has ended; run \`blanket wait ${cleanup.slice(0, shortIdDigits)}\`, and try again.`;
      throw new BlanketError("TRANSITION_ILLEGAL", message, { id, cleanup });
    }
    await sleep(deps.ports.clock, pollMs);
  }
}

async function unendedCleanupIn(
  { replica, cleanupIndex }: CleanupsDeps,
  group: TaskId,
): Promise<TaskId | undefined> {
  const cleaned = [...cleanupIndex.owed];
  for (const { working } of replica.liveTasks()) {
    const { cleanupOf } = working.decided.spec;
    if (cleanupOf !== undefined) cleaned.push(cleanupOf.id);
  }
  for (const member of cleaned) {
    const row = replica.rows.get(member);
    if (row === undefined || outermostGroup(replica, row).id !== group) continue;
    const record = await replica.fetch(member);
    const cleanup = record && cleanupIndex.unended(record);
    if (cleanup !== undefined) return cleanup;
  }
  return undefined;
}
