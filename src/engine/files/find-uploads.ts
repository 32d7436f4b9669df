import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import { fetchBlobs } from "./fetch-blobs.ts";

export interface FindUploadsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
  readonly replica: Replica;
}

/**
 * Returns the sizes of the blobs that are on this node or can be fetched, and protects them from
 * pruning. Other nodes are asked only for blobs that a task refers to, so new content costs no RPC.
 */
export async function findUploads(
  deps: FindUploadsDeps,
  hashes: readonly string[],
): Promise<ReadonlyMap<string, number>> {
  const { ports, members, replica } = deps;
  const sizes = new Map<string, number>();
  let referenced: ReadonlySet<string> | undefined;
  for (const sha256 of new Set(hashes)) {
    if (!(await ports.files.checkBlob(sha256)) && !members.isAlone()) {
      referenced ??= replica.rows.blobs();
      if (referenced.has(sha256)) await fetchBlobs(deps, [{ sha256 }], []);
    }
    const sizeBytes = await ports.files.keepBlob(sha256);
    if (sizeBytes !== undefined) sizes.set(sha256, sizeBytes);
  }
  return sizes;
}
