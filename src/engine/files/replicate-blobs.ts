import type { NodeId } from "../../core/ids.ts";
import { votersOf } from "../../core/task/record.ts";
import type { FileReference } from "../../core/task/spec.ts";
import { awaitQuorum } from "../base/await-quorum.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { otherVoters } from "../consensus/other-voters.ts";
import type { Members } from "../membership/members.ts";
import type { LiveTask } from "../replica/replica.ts";
import { fetchBlobs } from "./fetch-blobs.ts";

interface ReplicateBlobsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
}

/** How long a voter may take to fetch the uploads of a task. */
const uploadMsMax = 60_000;

/** Has nodes put uploads on their disks; those that have, once `needed` of them do. */
export function holdFiles(
  { members }: ReplicateBlobsDeps,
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
  deps: ReplicateBlobsDeps,
  voters: readonly NodeId[],
  files: readonly FileReference[],
): Promise<boolean> {
  if (files.length === 0) return true;
  const { others, needed } = otherVoters(deps.options.nodeId, voters);
  return (await holdFiles(deps, others, needed, files)).length >= needed;
}

/**
 * Whether a majority of those that are to decide about the task has its uploads, as far as anybody
 * there has them. False also where it was edited meanwhile: it may have got others.
 */
export async function moveFiles(
  deps: ReplicateBlobsDeps,
  task: LiveTask,
  to: readonly NodeId[],
): Promise<boolean> {
  const { value, spec } = task.working.decided;
  if (spec.files.length === 0) return true;
  await fetchBlobs(deps, spec.files, votersOf(task.working));
  const here: FileReference[] = [];
  for (const file of spec.files) {
    if (await deps.ports.files.hasBlob(file.sha256)) here.push(file);
  }
  const isSpread = await replicateBlobs(deps, to, here);
  return isSpread && task.working.decided.value.specHash === value.specHash;
}
