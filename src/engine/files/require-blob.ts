import { BlanketError } from "../../core/errors.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import { everyNode, fetchBlobs } from "./fetch-blobs.ts";
import { type PossibleHoldersDeps, unaskedHolders } from "./possible-holders.ts";
import { holdersAway } from "./result-files.ts";

export type BlobDeps = PossibleHoldersDeps;

/** Fetches a blob unless it is here. @throws NODE_AWAY, FILES_GONE */
export async function requireBlob(
  deps: BlobDeps,
  blob: Pick<FileReference, "sha256" | "sizeBytes">,
  what: string,
): Promise<void> {
  if (await deps.ports.files.hasBlob(blob.sha256)) return;
  const asked = everyNode(deps);
  const unreachable = await fetchBlobs(deps, [blob], asked);
  if (unreachable.length > 0) throw holdersAway(deps, unreachable);
  if (await deps.ports.files.hasBlob(blob.sha256)) return;
  const unasked = await unaskedHolders(deps, blob.sha256, asked);
  if (unasked.length > 0) throw holdersAway(deps, unasked);
  throw new BlanketError("FILES_GONE", `no node has ${what} any longer.`);
}
