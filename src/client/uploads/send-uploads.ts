import { limits } from "../../core/limits.ts";
import { bytesOfAll, distinctBlobs } from "../../core/output/large-files.ts";
import type { CopyPlan, Upload, BlobRequests } from "../blobs.ts";
import type { Http } from "../http.ts";
import type { UploadFile } from "../multipart.ts";
import { policies, withRetries } from "../retry.ts";
import type { SentFile } from "./local-file.ts";
import { sendLargeBlobs, sendMissing } from "./send-blobs.ts";
import { sendWhileHashing } from "./send-while-hashing.ts";
import { contentsOf, readSources, type SourceOptions } from "./sources.ts";
import { timeListsOf, withTimeLists } from "./tree-times.ts";
import { commitsOf, withCommits } from "./upload-commits.ts";

/** Submits or edits the task, with `fields` in its body. */
export type Send<T> = (fields: { readonly uploads?: readonly Upload[] }) => Promise<T>;

export type BlobTarget = BlobRequests & Pick<Http, "url" | "urls">;

export interface UploadOptions extends SourceOptions {
  /** The parsed keys of a submitted file, so that the paths which it names are sent. */
  readonly typeFiles?: readonly unknown[] | undefined;
  /** Is filled with the files that were uploaded. */
  readonly sent?: Map<string, SentFile> | undefined;
}

export type SendOptions = UploadOptions & {
  /** With an idempotency key, transient failures are retried. */
  readonly key?: string | undefined;
  /** Large files are copied ahead to a node that can run such a task. */
  readonly task?: Omit<CopyPlan, "blobs">;
};

type Repeat = <T>(request: () => Promise<T>) => Promise<T>;

/** Sends the content that the cluster lacks, then calls `send` with references to all of it. */
export async function sendUploads<T>(
  client: BlobTarget,
  given: readonly UploadFile[],
  options: SendOptions,
  send: Send<T>,
): Promise<T> {
  const sources = await readSources(given, options);
  // Git runs while the files are hashed and sent.
  const commits = commitsOf(sources, options);
  const repeat: Repeat = (request) =>
    options.key === undefined ? request() : withRetries(policies.submission, request, options);
  const { bytesMax, keepsGit } = await repeat(() => client.missingBlobs([]));
  const { task = {} } = options;
  const contents = await sendWhileHashing(client, contentsOf(sources, bytesMax), task, options);
  const lists = timeListsOf(sources, contents.length, options);
  const blobs = distinctBlobs([...contents, ...lists.values()]);
  if (bytesOfAll(blobs) < limits.largeBytes) {
    const lacked = await repeat(() => client.missingBlobs(blobs.map(({ sha256 }) => sha256)));
    await sendMissing(client, blobs, lacked, options);
  } else await sendLargeBlobs(client, blobs, task, options);
  for (const { files, sha256 } of contents) {
    for (const [path, file] of files) options.sent?.set(path, { ...file, upload: sha256 });
  }
  const all = contents.map(({ upload, sha256 }) => ({ ...upload, sha256 }));
  const uploads = withTimeLists(all, lists);
  return send({ uploads: keepsGit ? withCommits(uploads, await commits) : uploads });
}
