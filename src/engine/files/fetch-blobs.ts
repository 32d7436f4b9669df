import type { NodeId } from "../../core/ids.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import type { BulkAnswer } from "../../core/peer/bulk.ts";
import type { FileReference } from "../../core/task/file-reference.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import { requestBulk } from "../membership/request-bulk.ts";

/** `sizeBytes` is an upper bound. */
type Wanted = Pick<FileReference, "sha256" | "sizeBytes">;

export interface FetchBlobsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
}

/**
 * Fetches missing uploads from other nodes, trying the `likely` ones first. Returns the nodes that
 * might have a file that is still missing, because they were unreachable or the transfer failed. A
 * file that no node has is not an error here: preparing the task's directory reports it.
 */
export async function fetchBlobs(
  deps: FetchBlobsDeps,
  wanted: readonly Wanted[],
  likely: readonly NodeId[],
  atOnce = 1,
): Promise<readonly NodeId[]> {
  const nodes = new Set([...likely, ...deps.members.others()]);
  nodes.delete(deps.options.nodeId);
  const unreachable = new Set<NodeId>();
  const distinct = [...new Map(wanted.map((file) => [file.sha256, file])).values()];
  await mapConcurrent(distinct, atOnce, async (file) => {
    for (const node of await fetchBlob(deps, file, [...nodes])) unreachable.add(node);
  });
  return [...unreachable];
}

/** For a file that any node may have, also one that is unreachable now. */
export function everyNode({ members }: Pick<FetchBlobsDeps, "members">): readonly NodeId[] {
  return members.all().map(({ member }) => member.id);
}

async function fetchBlob(
  deps: FetchBlobsDeps,
  file: Wanted,
  nodes: readonly NodeId[],
): Promise<readonly NodeId[]> {
  const { ports, members } = deps;
  if (await ports.files.hasBlob(file.sha256)) return [];
  const unreachable: NodeId[] = [];
  for (const node of nodes) {
    const result = members.isAlive(node) ? await fetchFrom(deps, node, file) : "unknown";
    if (result === "stored") return [];
    if (result === "unknown" && !members.isRetired(node)) unreachable.push(node);
  }
  return unreachable;
}

async function fetchFrom(
  { ports }: FetchBlobsDeps,
  node: NodeId,
  { sha256, sizeBytes }: Wanted,
): Promise<"stored" | "absent" | "unknown"> {
  const reader = new AbortController();
  try {
    const { head, body } = await requestBulk(ports, node, { kind: "blob", sha256 }, reader);
    if (head !== ("bytes" satisfies BulkAnswer)) return "absent";
    const stored = await ports.files.storeBlob(body, sizeBytes);
    return stored.sha256 === sha256 ? "stored" : "absent";
  } catch (error) {
    ports.log.info("failed to fetch an upload", { node, sha256, error });
    return "unknown";
  } finally {
    reader.abort();
  }
}
