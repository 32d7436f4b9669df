import type { MissingBlobs, NewBlob } from "../../client/blobs.ts";
import type { Client } from "../../client/client.ts";

/** Uploads the blobs that the cluster lacks. */
export async function sendMissing(
  client: Client,
  blobs: readonly NewBlob[],
): Promise<Pick<MissingBlobs, "keepsGit">> {
  if (blobs.length === 0) return {};
  const { missing, keepsGit = false } = await client.missingBlobs(
    blobs.map(({ sha256 }) => sha256),
  );
  for (const blob of blobs) if (missing.includes(blob.sha256)) await client.putBlob(blob);
  return { keepsGit };
}
