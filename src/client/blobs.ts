import { Readable } from "node:stream";

import type { GitState } from "../core/spec/git-state.ts";
import { apiOf, noTimeout } from "./api/call.ts";
import { type Answer, type Body, endpoint } from "./api/endpoint.ts";
import type { Http } from "./http.ts";

/** A file or a tree part whose content the node already has (`Uploads` in the contract). */
export interface Upload {
  readonly path: string;
  readonly sha256: string;
  readonly unpack?: boolean;
  readonly executable?: boolean;
  readonly private?: boolean;
  /** A single file's modification time, in Unix milliseconds. */
  readonly modifiedAt?: number;
  /** The hash of the list of a tree's modification times. */
  readonly times?: string;
  /** The commit that it came from. One part of a tree has it. */
  readonly git?: GitState;
}

export interface MissingBlobs {
  readonly missing: readonly string[];
  /** The node's size limit for one blob. */
  readonly bytesMax: number;
  /** The bytes that the node has of broken uploads. */
  readonly received: Readonly<Record<string, number>>;
  /** Whether uploads may have `git`. */
  readonly keepsGit?: boolean;
}

/** The blobs of a task that is about to be submitted, and what decides where it can run. */
export type CopyPlan = Body<"POST /blob/copy">;

export interface NewBlob {
  readonly sha256: string;
  readonly sizeBytes: number;
  /** `start` is 0 unless `putBlob` is given an offset. */
  read(start?: number): AsyncIterable<Uint8Array>;
}

/** These requests are safe to repeat. */
export interface BlobRequests {
  /** Returns the hashes whose content the cluster lacks. The node keeps the others for an hour. */
  missingBlobs(hashes: readonly string[]): Promise<MissingBlobs>;
  /**
   * With an `offset` from `received`, or 0, it fails if the connection stalls, so that the caller
   * can continue it. @throws UPLOAD_INVALID if the content does not have this hash
   */
  putBlob(blob: NewBlob, offset?: number): Promise<void>;
  /** Copies large blobs to a second node while they are sent. @throws UPLOAD_TOO_LARGE */
  copyBlobs(plan: CopyPlan): Promise<Answer<"POST /blob/copy">>;
}

const stalledMs = 60_000;

export function blobRequests(http: Http): BlobRequests {
  const api = apiOf(http);
  return {
    // The node is silent while it fetches blobs from its peers.
    missingBlobs: (blobs) =>
      api(
        "POST /blob/missing",
        {},
        { blobs },
        { isRepeatable: true, ...(blobs.length > 0 && noTimeout) },
      ),
    copyBlobs: (plan) => api("POST /blob/copy", {}, plan, { isRepeatable: true }),
    async putBlob(blob, offset) {
      await http.json({
        ...endpoint("PUT /blob/:sha256", { sha256: blob.sha256, offset: offset || undefined }),
        headers: {
          "content-type": "application/octet-stream",
          "content-length": blob.sizeBytes - (offset ?? 0),
        },
        body: {
          kind: "stream",
          open: () => Readable.from(blob.read(offset), { objectMode: false }),
        },
        // Only this node has the bytes before the offset.
        isRepeatable: !offset,
        // The node is silent while it syncs a large blob to a slow disk.
        timeoutMs: offset === undefined ? 0 : stalledMs,
      });
    },
  };
}

/** A request with uploads has no timeout, because the node is silent while peers fetch them. */
export function timeoutFor({ uploads = [] }: { readonly uploads?: readonly Upload[] }) {
  return uploads.length === 0 ? {} : noTimeout;
}
