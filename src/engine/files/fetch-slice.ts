import { BlanketError } from "../../core/errors.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import { askInTurn, everyNode } from "./fetch-blobs.ts";
import { type PossibleHoldersDeps, unaskedHolders } from "./possible-holders.ts";

/** A tar file ends with two blocks of zeros. */
export const tarEndBytes = 1_024;

/**
 * Stores a slice of a tar file on this node as a tar file of its own, without fetching the rest.
 * Returns the reference to that, or undefined if an unreachable node may have the file.
 * @throws FILE_UNKNOWN, STORE_UNAVAILABLE
 */
export async function fetchSlice(
  deps: PossibleHoldersDeps,
  { slice, ...whole }: FileReference,
): Promise<FileReference | undefined> {
  const { ports, options } = deps;
  if (slice === undefined) return whole;
  const [{ sha256, path }, [start, end]] = [whole, slice];
  async function store(chunks: AsyncIterable<Uint8Array>): Promise<FileReference | undefined> {
    const sizeBytes = end - start + tarEndBytes;
    const blob = await ports.files.storeBlob(asTar(chunks), sizeBytes);
    await ports.files.releaseBlob(blob.sha256);
    return blob.sizeBytes === sizeBytes ? { ...whole, ...blob } : undefined;
  }
  if (await ports.files.checkBlob(sha256)) return store(ports.files.readBlob(sha256, slice));
  let stored: FileReference | undefined;
  const others = everyNode(deps).filter((id) => id !== options.nodeId);
  const unreachable = await askInTurn(deps, others, whole, async (ask) => {
    const body = await ask({ kind: "slice", sha256, start, end });
    if (body === undefined) return "absent";
    stored = await store(body);
    return stored === undefined ? "unknown" : "stored";
  });
  if (stored !== undefined || unreachable.length > 0) return stored;
  if ((await unaskedHolders(deps, sha256, others)).length > 0) return undefined;
  const message = `no node has the files for ${path} any more; submit the task again.`;
  throw new BlanketError("FILE_UNKNOWN", message, { path });
}

async function* asTar(entries: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield* entries;
  yield new Uint8Array(tarEndBytes);
}
