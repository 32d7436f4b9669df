import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { BulkAnswer } from "../../core/peer/bulk.ts";
import type { FileReference } from "../../core/task/file-reference.ts";
import { requestBulk } from "../membership/request-bulk.ts";
import { everyNode, type FetchBlobsDeps } from "./fetch-blobs.ts";

/** A tar file ends with two blocks of zeros. */
export const tarEndBytes = 1_024;

/**
 * Stores a slice of a tar file on this node as a tar file of its own, without fetching the rest.
 * Returns the reference to that, or undefined if an unreachable node may have the file.
 * @throws FILE_UNKNOWN, STORE_UNAVAILABLE
 */
export async function fetchSlice(
  deps: FetchBlobsDeps,
  { slice, ...whole }: FileReference,
): Promise<FileReference | undefined> {
  const { ports, options, members } = deps;
  if (slice === undefined) return whole;
  const [{ sha256, path }, [start, end]] = [whole, slice];
  async function store(chunks: AsyncIterable<Uint8Array>): Promise<FileReference | undefined> {
    const sizeBytes = end - start + tarEndBytes;
    const blob = await ports.files.storeBlob(asTar(chunks), sizeBytes);
    await ports.files.releaseBlob(blob.sha256);
    return blob.sizeBytes === sizeBytes ? { ...whole, ...blob } : undefined;
  }
  async function fetchFrom(node: NodeId): Promise<FileReference | "absent" | undefined> {
    const reader = new AbortController();
    try {
      const request = { kind: "slice", sha256, start, end } as const;
      const { head, body } = await requestBulk(ports, node, request, reader);
      return head === ("bytes" satisfies BulkAnswer) ? await store(body) : "absent";
    } catch (error) {
      ports.log.info("failed to fetch a part of an output", { node, sha256, error });
      return undefined;
    } finally {
      reader.abort();
    }
  }
  if (await ports.files.checkBlob(sha256)) return store(ports.files.readBlob(sha256, slice));
  let isGone = true;
  for (const node of everyNode(deps).filter((id) => id !== options.nodeId)) {
    const found = members.isAlive(node) ? await fetchFrom(node) : undefined;
    if (typeof found === "object") return found;
    isGone &&= found === "absent" || members.isRetired(node);
  }
  if (!isGone) return undefined;
  const message = `no node has the files for ${path} any more; submit the task again.`;
  throw new BlanketError("FILE_UNKNOWN", message, { path });
}

async function* asTar(entries: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield* entries;
  yield new Uint8Array(tarEndBytes);
}
