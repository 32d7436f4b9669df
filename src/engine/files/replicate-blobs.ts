import type { NodeId } from "../../core/ids.ts";
import { votersOf } from "../../core/task/record.ts";
import type { FileReference } from "../../core/task/spec.ts";
import { awaitQuorum } from "../base/await-quorum.ts";
import { otherVoters } from "../consensus/other-voters.ts";
import type { EngineContext } from "../context.ts";
import type { LiveTask } from "../replica/replica.ts";
import { fetchBlobs } from "./fetch-blobs.ts";

/** How long a voter may take to fetch the uploads of a task. */
const uploadMsMax = 60_000;

/** Has nodes put uploads on their disks; those that have, once `needed` of them do. */
export function holdFiles(
  { members }: EngineContext,
  nodes: readonly NodeId[],
  needed: number,
  files: readonly FileReference[],
): Promise<readonly NodeId[]> {
  return awaitQuorum(nodes, needed, async (node) => {
    const answer = await members.rpc.call(node, { kind: "hold", files }, uploadMsMax);
    return answer?.kind === "done";
  });
}

/** Whether a majority of the voters has the uploads that are here, once it was asked to. */
export async function replicateBlobs(
  context: EngineContext,
  voters: readonly NodeId[],
  files: readonly FileReference[],
): Promise<boolean> {
  if (files.length === 0) return true;
  const { others, needed } = otherVoters(context.options.nodeId, voters);
  return (await holdFiles(context, others, needed, files)).length >= needed;
}

/**
 * Whether a majority of those that are to decide about the task has its uploads, as far as anybody
 * there has them. False also where it was edited meanwhile: it may have got others.
 */
export async function moveFiles(
  context: EngineContext,
  task: LiveTask,
  to: readonly NodeId[],
): Promise<boolean> {
  const { value, spec } = task.working.decided;
  if (spec.files.length === 0) return true;
  await fetchBlobs(context, spec.files, votersOf(task.working));
  const here: FileReference[] = [];
  for (const file of spec.files) {
    if (await context.ports.files.hasBlob(file.sha256)) here.push(file);
  }
  const isSpread = await replicateBlobs(context, to, here);
  return isSpread && task.working.decided.value.specHash === value.specHash;
}
