import { createHash } from "node:crypto";
import { accessSync, constants, statSync } from "node:fs";
import { posix, resolve, win32 } from "node:path";

import { closedBitsOf } from "../../archive/entry.ts";
import { withSlashes } from "../../archive/local-name.ts";
import type { NewBlob } from "../../client/blobs.ts";
import type { Client } from "../../client/client.ts";
import { eachAtOnce, patiently } from "../../client/follow/requests.ts";
import type { UploadFile } from "../../client/multipart.ts";
import { cached } from "../../client/uploads/file-cache.ts";
import {
  readUnchanged,
  seenOf,
  whyUnreadable,
  type Seen,
} from "../../client/uploads/local-file.ts";
import { sendBlob } from "../../client/uploads/send-blobs.ts";
import { bytesText } from "../../core/bytes.ts";
import { BlanketError } from "../../core/errors.ts";
import { readItemFile } from "../../core/group/item-file.ts";
import { limits } from "../../core/limits.ts";
import { checkUploadPath } from "../../core/output/upload-path.ts";
import { countText } from "../../present/count.ts";
import { createObserver } from "../actions/transfer-progress.ts";
import { shareBar } from "../present/progress-bar.ts";
import { createProgress, type Progress } from "../terminal/progress.ts";

/** A local file, and its path in its member's directory. */
type ItemFile = UploadFile & { readonly seen: Seen };

const problemsShownMax = 5;

/**
 * Sends the files that the lines of `list` name, unless the cluster has them. Returns their list in
 * the format of `sha256sum`, and the mode for it: if it is private, so are they. `others` are the
 * uploads that every member gets.
 * @throws UPLOAD_INVALID, UPLOAD_TOO_LARGE
 */
export async function uploadItems(
  client: Client,
  list: Uint8Array,
  listName: string,
  others: readonly UploadFile[],
): Promise<{ readonly content: string; readonly mode: number }> {
  const { bytesMax } = await client.missingBlobs([]);
  const items = readItemFile(list, "lines", listName);
  const paths = Array.from({ length: items.count }, (_unused, position) => items.at(position).text);
  const files = checkItemFiles(paths, others, bytesMax);
  const progress = createProgress();
  try {
    const blobs: NewBlob[] = [];
    await withBar(progress, "reading", [...files.entries()], async ([index, file]) => {
      blobs[index] = await blobOf(file);
    });
    const missing = await missingOf(client, blobs);
    await withBar(progress, "sending", missing, (blob) =>
      blob.sizeBytes < limits.largeBytes
        ? patiently(() => client.putBlob(blob))
        : sendBlob(client, blob, 0, createObserver("", progress)),
    );
    const lines = files.map(({ destination }, at) => `${blobs[at]?.sha256}  ${destination}\n`);
    const isPrivate = files.some(({ path }) => closedBitsOf(statSync(path).mode) !== 0);
    return { content: lines.join(""), mode: isPrivate ? 0o600 : 0o644 };
  } finally {
    progress.end();
  }
}

/** Checks every file before any is sent. @throws UPLOAD_INVALID, UPLOAD_TOO_LARGE */
export function checkItemFiles(
  paths: readonly string[],
  others: readonly UploadFile[],
  bytesMax: number,
): readonly ItemFile[] {
  if (paths.length > limits.uploadedItemsMax) {
    throw new BlanketError(
      "UPLOAD_TOO_LARGE",
      `--upload-items got ${countText(paths.length)} files, but the limit is ${countText(limits.uploadedItemsMax)}; split the list.`,
    );
  }
  const shared = others.filter(({ path }) => !isDirectory(path));
  const sources = new Map<string, string>();
  const problems: string[] = [];
  const files = paths.flatMap((path) => {
    const destination = destinationOf(path);
    const first = sources.get(destination) ?? path;
    sources.set(destination, first);
    const rival =
      resolve(first) === resolve(path)
        ? shared.find((other) => overlap(other.destination, destination))?.path
        : first;
    const seen = rival === undefined ? inspect(path, destination, bytesMax) : undefined;
    if (typeof seen === "object") return [{ path, destination, seen }];
    problems.push(`${path} (${seen ?? `it clashes with ${rival} as ${destination}`})`);
    return [];
  });
  if (problems.length === 0) return files;
  const more = problems.length - problemsShownMax;
  throw new BlanketError(
    "UPLOAD_INVALID",
    `cannot upload ${problems.slice(0, problemsShownMax).join(", ")}${more > 0 ? ` and ${countText(more)} more` : ""}; fix the list of --each. Nothing was submitted.`,
  );
}

/** A path that leaves the current directory keeps only its name, as it does with `-f`. */
export function destinationOf(path: string, platform = process.platform): string {
  const normal = posix.normalize(withSlashes(path, platform));
  const isAbsolute = (platform === "win32" ? win32 : posix).isAbsolute(path);
  return isAbsolute || normal.startsWith("../") ? posix.basename(normal) : normal;
}

function overlap(a: string, b: string): boolean {
  return a === b || a.startsWith(`${b}/`) || b.startsWith(`${a}/`);
}

function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
}

/** Returns the problem as a string. */
function inspect(path: string, destination: string, bytesMax: number): Seen | string {
  try {
    const stats = statSync(path);
    if (!stats.isFile()) return stats.isDirectory() ? "a directory" : "not a regular file";
    accessSync(path, constants.R_OK);
    checkUploadPath(destination);
    if (stats.size > bytesMax) return `larger than upload_bytes_max, ${bytesText(bytesMax)}`;
    return seenOf(stats);
  } catch (error) {
    return error instanceof BlanketError ? error.message.replace(/\.$/, "") : whyUnreadable(error);
  }
}

async function blobOf({ path, seen }: ItemFile): Promise<NewBlob> {
  const read = (start?: number) => readUnchanged(path, seen, start);
  const sha256 = await cached("file", [{ path, seen }], async () => {
    const hash = createHash("sha256");
    for await (const chunk of read()) hash.update(chunk);
    return hash.digest("hex");
  });
  return { sha256, sizeBytes: seen.size, read };
}

async function missingOf(client: Client, blobs: readonly NewBlob[]): Promise<readonly NewBlob[]> {
  const byHash = new Map(blobs.map((blob) => [blob.sha256, blob]));
  const hashes = [...byHash.keys()];
  const wanted: NewBlob[] = [];
  for (let from = 0; from < hashes.length; from += limits.uploadFilesMax) {
    const batch = hashes.slice(from, from + limits.uploadFilesMax);
    const { missing } = await patiently(() => client.missingBlobs(batch));
    wanted.push(...missing.flatMap((sha256) => byHash.get(sha256) ?? []));
  }
  return wanted;
}

function withBar<T>(
  progress: Progress,
  verb: string,
  files: readonly T[],
  act: (file: T) => Promise<void>,
): Promise<void> {
  let done = 0;
  const total = countText(files.length);
  const tell = () =>
    progress.tell(shareBar(done, files.length, `${verb} ${countText(done)} of ${total} files`));
  return eachAtOnce(files, async (file) => {
    tell();
    await act(file);
    done += 1;
  });
}
