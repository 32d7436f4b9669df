import { packUploads } from "../../src/adapters/files-disk/inputs/pack-uploads.ts";
import { listTree } from "../../src/adapters/files-disk/inputs/trees.ts";
import { openInTar } from "../../src/adapters/files-disk/open-in-tar.ts";
import { holdsBackup } from "../../src/archive/find-backup.ts";
import type { BlobFiles, Files } from "../../src/ports/files.ts";

/** The parts of the Files port that only read blobs, so the real ones need no disk. */
export function tarReaders(
  blobs: () => BlobFiles,
): Pick<Files, "hashTree" | "listTree" | "packUploads" | "holdsBackup" | "openInTar"> {
  return {
    hashTree: (sha256) => listTree(blobs().readBlob(sha256), true),
    listTree: (sha256) => listTree(blobs().readBlob(sha256)),
    packUploads: (uploads) => packUploads(uploads, blobs()),
    holdsBackup: (sha256) => holdsBackup(blobs().readBlob(sha256)),
    openInTar,
  };
}
