import { BlanketError } from "../../core/errors.ts";
import { roomBytes } from "../../core/health/disk.ts";
import type { NodeId } from "../../core/ids.ts";
import { holdersOf } from "../../core/record/holder.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { type ExportTasksDeps, exportedTask } from "../query/export-tasks.ts";

/**
 * Archives a task before it is deleted. Refuses if that could leave the node short of space.
 * @throws STORE_UNAVAILABLE
 */
export async function archiveTask(deps: ExportTasksDeps, record: TaskRecord): Promise<void> {
  const { files, host } = deps.ports;
  const { disk } = host();
  const { freeBytes } = disk;
  const bytes = await files.usedBytes(record.id);
  if (bytes > roomBytes(disk)) {
    throw new BlanketError(
      "STORE_UNAVAILABLE",
      `the task's files take ${bytes} bytes, too many for the ${freeBytes} bytes available; free some disk space.`,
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
