import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import { holdersOf } from "../../core/record/holder.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { type ExportTasksDeps, exportedTask } from "../query/export-tasks.ts";

/**
 * Archives a task before it is deleted. Refuses if its files exceed half of the free disk space,
 * because the node needs space for other work.
 * @throws STORE_UNAVAILABLE
 */
export async function archiveTask(deps: ExportTasksDeps, record: TaskRecord): Promise<void> {
  const { files, host } = deps.ports;
  const { freeBytes, totalBytes } = host().disk;
  const bytes = await files.usedBytes(record.id);
  if (totalBytes > 0 && bytes > freeBytes / 2) {
    throw new BlanketError(
      "STORE_UNAVAILABLE",
      `the task's files take ${bytes} bytes, more than half of the ${freeBytes} bytes available; free some disk space.`,
      { bytes, freeBytes },
    );
  }
  await files.keep(await exportedTask(deps, record));
}

/**
 * Whether this node must archive the task: its type asks for that, this node has its files, and no
 * user has removed it. If the node that ran it was removed or is temporary, the first node with a
 * copy does it.
 */
export function isArchivedHere({ options, members }: ExportTasksDeps, record: TaskRecord): boolean {
  const { decided, removed, imported, origin } = record;
  if (decided.spec.retention?.keep !== "archive" || removed) return false;
  const owner = decided.value.phase === "CLOSED" ? decided.value.owner : undefined;
  const nodes = [imported?.node ?? owner ?? origin, ...holdersOf(record, decided.value.n)];
  const keeps = (node: NodeId): boolean =>
    !members.isRetired(node) && members.find(node)?.member.temporary === undefined;
  return nodes.find(keeps) === options.nodeId;
}
