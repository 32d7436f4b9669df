import type { NodeId } from "../../core/ids.ts";
import type { BulkAnswer } from "../../core/peer/bulk.ts";
import type { FileReference } from "../../core/task/spec.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import { requestBulk } from "../membership/request-bulk.ts";

interface FetchBlobsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
}

/**
 * Brings the uploads of a task that are not here from the nodes that may have them, the likely ones
 * first. Gives those that may have what is still missing: they are away, or gave no clear answer.
 * What nobody has is left for the task's directory to miss, which says so.
 */
export async function fetchBlobs(
  deps: FetchBlobsDeps,
  wanted: readonly FileReference[],
  likely: readonly NodeId[],
): Promise<readonly NodeId[]> {
  const nodes = new Set([...likely, ...deps.members.others()]);
  nodes.delete(deps.options.nodeId);
  const unheard = new Set<NodeId>();
  for (const file of wanted) {
    for (const node of await fetchBlob(deps, file, [...nodes])) unheard.add(node);
  }
  return [...unheard];
}

async function fetchBlob(
  deps: FetchBlobsDeps,
  file: FileReference,
  nodes: readonly NodeId[],
): Promise<readonly NodeId[]> {
  const { ports, members } = deps;
  if (await ports.files.hasBlob(file.sha256)) return [];
  const unheard: NodeId[] = [];
  for (const node of nodes) {
    const found = members.isAlive(node) ? await fetchFrom(deps, node, file) : "unsure";
    if (found === "here") return [];
    if (found === "unsure" && !members.isRetired(node)) unheard.push(node);
  }
  return unheard;
}

async function fetchFrom(
  { ports }: FetchBlobsDeps,
  node: NodeId,
  { sha256, sizeBytes }: FileReference,
): Promise<"here" | "absent" | "unsure"> {
  const reader = new AbortController();
  try {
    const { head, body } = await requestBulk(ports, node, { kind: "blob", sha256 }, reader);
    if (head !== ("bytes" satisfies BulkAnswer)) return "absent";
    const stored = await ports.files.storeBlob(body, sizeBytes);
    return stored.sha256 === sha256 ? "here" : "absent";
  } catch (error) {
    ports.log.info("an upload could not be fetched", { node, sha256, error });
    return "unsure";
  } finally {
    reader.abort();
  }
}
