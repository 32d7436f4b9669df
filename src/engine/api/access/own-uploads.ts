// Knowing a hash must neither confirm nor grant somebody else's upload.

import { BlanketError } from "../../../core/errors.ts";
import type { Checksum } from "../../../core/group/item-file.ts";
import type { Hash } from "../../../core/ids.ts";
import { limits } from "../../../core/limits.ts";
import type { UploadControl } from "../../../ports/control/submit.ts";
import type { Row } from "../../replica/rows/row.ts";
import type { TaskIndex } from "../../replica/task-index.ts";

/** Callers who may find each other's uploads. */
interface Audience {
  readonly name: string;
  /** The hashes of the content that their work refers to. */
  blobs(): Iterable<string>;
}

/** Wraps `api`, so that an audience finds only what its work has, or what it uploaded recently. */
export type OwnUploads = (audience: Audience, api: UploadControl) => UploadControl;

export function createOwnUploads(hash: Hash): OwnUploads {
  /** `AUDIENCE/SHA256`, oldest first. */
  const uploaded = new Set<string>();

  function remember(key: string): void {
    uploaded.delete(key);
    uploaded.add(key);
    const [oldest] = uploaded.size > limits.ownUploadsMax ? uploaded : [];
    if (oldest !== undefined) uploaded.delete(oldest);
  }

  return (audience, api) => {
    const keyOf = (sha256: string) => `${audience.name}/${sha256}`;
    /** The name of an unfinished upload, which only the same audience can continue. */
    const nameOf = (sha256: string) => hash(keyOf(sha256));
    function hiddenAmong(hashes: readonly string[]): ReadonlySet<string> {
      const hidden = new Set(hashes.filter((sha256) => !uploaded.has(keyOf(sha256))));
      if (hidden.size > 0) for (const sha256 of audience.blobs()) hidden.delete(sha256);
      return hidden;
    }
    return {
      async upload(chunks, expected) {
        const named = expected && { ...expected, name: nameOf(expected.name ?? expected.sha256) };
        const blob = await api.upload(chunks, named);
        remember(keyOf(blob.sha256));
        return blob;
      },
      receivedBytes: (sha256) => api.receivedBytes(nameOf(sha256)),
      async copyUploads({ blobs, task }) {
        const hidden = hiddenAmong(blobs.map(({ sha256 }) => sha256));
        const own = blobs.map(({ sha256, sizeBytes }) => {
          return { sha256: hidden.has(sha256) ? nameOf(sha256) : sha256, sizeBytes };
        });
        return api.copyUploads({ blobs: own, task });
      },
      async findUploads(hashes, isSubmitting) {
        const hidden = hiddenAmong(hashes);
        const visible = hashes.filter((sha256) => !hidden.has(sha256));
        return api.findUploads(visible, isSubmitting);
      },
    };
  };
}

export function* blobsOfTasks(rows: TaskIndex, isTheirs: (row: Row) => boolean): Generator<string> {
  for (const bucket of rows.buckets()) {
    for (const row of rows.bucket(bucket)) {
      if (row.blobs.length > 0 && isTheirs(row)) yield* row.blobs;
    }
  }
}

/** For the files that an array lists by their hashes. @throws UPLOAD_INVALID */
export async function assertUploaded(
  api: UploadControl,
  files: readonly Checksum[],
): Promise<void> {
  if (files.length === 0) return;
  const hashes = files.map(({ sha256 }) => sha256);
  const found = await api.findUploads(hashes, true);
  const missing = files.find(({ sha256 }) => !found.has(sha256));
  if (missing === undefined) return;
  throw new BlanketError(
    "UPLOAD_INVALID",
    `the content of ${missing.path} has not been uploaded; PUT it to /blob/${missing.sha256}.`,
  );
}
