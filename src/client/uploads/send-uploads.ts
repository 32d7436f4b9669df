import { BlanketError } from "../../core/errors.ts";
import { fileTimesFeature, privateFilesFeature } from "../../core/features.ts";
import { limits } from "../../core/limits.ts";
import { bytesOfAll, distinctBlobs } from "../../core/output/large-files.ts";
import type { Observer } from "../api/observer.ts";
import type { CopyPlan, Upload, BlobRequests } from "../blobs.ts";
import { hasCode } from "../failures.ts";
import type { Http } from "../http.ts";
import type { UploadFile } from "../multipart.ts";
import { policies, withRetries } from "../retry.ts";
import { hashAll } from "./hash-contents.ts";
import type { SentFile } from "./local-file.ts";
import { sendLargeBlobs, sendMissing } from "./send-blobs.ts";
import { sendWhileHashing } from "./send-while-hashing.ts";
import { contentsOf, readSources, type SourceOptions, type Sources } from "./sources.ts";
import { timeListsOf, withTimeLists } from "./tree-times.ts";

/** Submits or edits the task, with `fields` in its body and `files` as multipart parts. */
export type Send<T> = (
  fields: { readonly uploads?: readonly Upload[] },
  files: readonly UploadFile[],
) => Promise<T>;

export type BlobTarget = BlobRequests & Pick<Http, "url" | "urls">;

export interface UploadOptions extends SourceOptions {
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

/** The fields of an upload that an older node may lack, and what the user loses without them. */
const optionalFields = [
  {
    fields: ["executable"],
    feature: "executable",
    loss: "will not be executable",
    remedy: "chmod +x",
  },
  {
    fields: ["private"],
    feature: privateFilesFeature,
    loss: "will not stay private",
    remedy: "chmod go=",
  },
  {
    fields: ["modifiedAt", "times"],
    feature: fileTimesFeature,
    loss: "will get new modification times",
    remedy: "touch",
  },
] as const;

/** Sends the content that the cluster lacks, then calls `send` with references to all of it. */
export async function sendUploads<T>(
  client: BlobTarget,
  given: readonly UploadFile[],
  options: SendOptions,
  send: Send<T>,
): Promise<T> {
  const sources = await readSources(given, options);
  const repeat: Repeat = (request) =>
    options.key === undefined ? request() : withRetries(policies.submission, request, options);
  const node = await repeat(() => client.missingBlobs([])).catch((error: unknown) => {
    if (!hasCode(error, "ROUTE_UNKNOWN")) throw error;
  });
  if (node === undefined) return sendToOldNode(client, sources, options, send);
  const isOld = node.received === undefined;
  const { task = {} } = options;
  const unhashed = contentsOf(sources, node.bytesMax);
  const contents = await (isOld
    ? hashAll(unhashed, options)
    : sendWhileHashing(client, unhashed, task, options));
  const lists = timeListsOf(sources, contents.length, options);
  const blobs = distinctBlobs([...contents, ...(node.keepsTimes ? lists.values() : [])]);
  if (isOld || bytesOfAll(blobs) < limits.largeBytes) {
    const lacked = await repeat(() => client.missingBlobs(blobs.map(({ sha256 }) => sha256)));
    await sendMissing(client, blobs, lacked, options);
  } else await sendLargeBlobs(client, blobs, task, options);
  for (const { files, sha256 } of contents) {
    for (const [path, file] of files) options.sent?.set(path, { ...file, upload: sha256 });
  }
  const all = contents.map(({ upload, sha256 }) => ({ ...upload, sha256 }));
  const unknown = [
    ...(isOld ? [privateFilesFeature] : []),
    ...(node.keepsTimes ? [] : [fileTimesFeature]),
  ];
  const uploads = without(unknown, withTimeLists(all, lists), options);
  return send({ uploads }, []).catch((error: unknown) => {
    const lacked = hasCode(error, "FEATURE_UNSUPPORTED")
      ? String(error.details["features"]).split(",")
      : [""];
    if (!lacked.every((one) => optionalFields.some(({ feature }) => feature === one))) throw error;
    return send({ uploads: without(lacked, uploads, options) }, []);
  });
}

/** A 0.1.0 node takes only single files, as multipart parts. */
function sendToOldNode<T>(
  client: BlobTarget,
  sources: Sources,
  observer: Observer,
  send: Send<T>,
): Promise<T> {
  const [tree] = sources.trees;
  if (tree !== undefined) {
    throw new BlanketError(
      "FEATURE_UNSUPPORTED",
      `the node at ${client.url} is too old to accept the directory ${tree.path}; upgrade it, or send single files.`,
      { features: ["trees"] },
    );
  }
  without(
    optionalFields.map(({ feature }) => feature),
    contentsOf(sources, Infinity).map(({ upload }) => upload),
    observer,
  );
  return send({}, sources.files);
}

/** Removes the fields that need these features, with a warning. */
function without<T extends Omit<Upload, "sha256">>(
  features: readonly string[],
  uploads: readonly T[],
  { onNotice }: Observer,
): readonly T[] {
  const lost = optionalFields.filter(({ feature }) => features.includes(feature));
  for (const { fields, loss, remedy } of lost) {
    const flagged = uploads.filter((upload) => fields.some((field) => upload[field]));
    const names = new Set(flagged.map(({ path, unpack }) => (unpack ? `files in ${path}` : path)));
    if (names.size === 0) continue;
    const message = `${[...names].join(", ")} ${loss}, because a node runs an older version; upgrade it, or use ${remedy} in the task.`;
    onNotice?.({ kind: "warning", message });
  }
  const removed = Object.fromEntries(
    lost.flatMap(({ fields }) => fields.map((field) => [field, undefined])),
  );
  return uploads.map((upload) => ({ ...upload, ...removed }));
}
