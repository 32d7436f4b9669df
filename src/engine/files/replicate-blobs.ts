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

/** How long a node may take to fetch files: a minute, plus their time at 5 MB/s. */
export function transferMsMax(files: readonly Pick<FileReference, "sizeBytes">[]): number {
  return 60_000 + Math.floor(files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) / 5_000);
}

/** Asks nodes to store uploads. Resolves with those that did, as soon as `needed` have. */
export function storeBlobsOn(
  { members }: ReplicateBlobsDeps,
  nodes: readonly NodeId[],
  needed: number,
  files: readonly FileReference[],
): Promise<readonly NodeId[]> {
  return awaitQuorum(nodes, needed, async (node) => {
    const response = await members.rpc.call(node, { kind: "hold", files }, transferMsMax(files));
    return response?.kind === "done";
  });
}

/** Copies local uploads to the voters, and returns whether a quorum has them. */
export async function replicateBlobs(
  deps: ReplicateBlobsDeps,
  voters: readonly NodeId[],
  files: readonly FileReference[],
): Promise<boolean> {
  if (files.length === 0) return true;
  const { others, needed } = otherVoters(deps.options.nodeId, voters);
  return (await storeBlobsOn(deps, others, needed, files)).length >= needed;
}

/**
 * Copies a task's uploads to a quorum of its new voters, skipping files that no reachable node has.
 * Returns false if that fails, or if the task was edited meanwhile and may have other files.
 */
export async function moveFiles(
  deps: ReplicateBlobsDeps,
  task: LiveTask,
  to: readonly NodeId[],
): Promise<boolean> {
  const { value, spec } = task.working.decided;
  if (spec.files.length === 0) return true;
  await fetchBlobs(deps, spec.files, votersOf(task.working));
  const available: FileReference[] = [];
  for (const file of spec.files) {
    if (await deps.ports.files.hasBlob(file.sha256)) available.push(file);
  }
  const isReplicated = await replicateBlobs(deps, to, available);
  return isReplicated && task.working.decided.value.specHash === value.specHash;
}
