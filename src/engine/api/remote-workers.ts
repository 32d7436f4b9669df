import type { NodeId } from "../../core/ids.ts";
import type { WorkerView } from "../../core/worker.ts";
import type { WantedWorkers } from "../dispatch/attach-workers.ts";
import { callNode } from "../membership/call-node.ts";
import type { Members } from "../membership/members.ts";

interface RemoteWorkersDeps {
  readonly members: Members;
}

/** Lists another node's workers in creation order, fetching as many pages as needed. */
export async function workersAt(
  deps: RemoteWorkersDeps,
  node: NodeId,
): Promise<readonly WorkerView[]> {
  const found: WorkerView[] = [];
  for (;;) {
    const request = { kind: "workers", skip: found.length } as const;
    const { workers, isCut } = await callNode(deps, node, request, "workers");
    found.push(...workers);
    if (isCut !== true) return found;
  }
}

/** Adds persistent workers to another node. */
export async function addWorkersAt(
  deps: RemoteWorkersDeps,
  node: NodeId,
  { tags, count }: WantedWorkers,
): Promise<readonly WorkerView[]> {
  const request = { kind: "add-workers", tags, count, workerKind: "added" } as const;
  const { workers, isCut } = await callNode(deps, node, request, "workers");
  if (isCut !== true) return workers;
  const listed = await workersAt(deps, node);
  const first = listed.findIndex((worker) => worker.id === workers[0]?.id);
  return listed.slice(first, first + count);
}
