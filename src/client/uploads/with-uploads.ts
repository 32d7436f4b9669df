import { BlanketError } from "../../core/errors.ts";
import type { Upload } from "../blobs.ts";
import { hasCode } from "../failures.ts";
import type { UploadFile } from "../multipart.ts";
import type { BlobTarget, SendOptions, Send } from "./send-uploads.ts";
import { withoutSlashes, readUploads } from "./upload-word.ts";

/** Files and directories. A string is `PATH[:DEST]`, as for `-f`. */
export type Files = readonly (UploadFile | string)[];

/** Uploads `files`, and calls `send` with references to them. */
export async function withFiles<T>(
  client: BlobTarget,
  files: Files,
  options: SendOptions,
  send: Send<T>,
): Promise<T> {
  const given = listUploads(files);
  if (given.length === 0) return send({});
  const { sendUploads } = await import("./send-uploads.ts");
  return uploadingAgain(client, () => sendUploads(client, given, options, send));
}

/** @throws UPLOAD_INVALID, COMMAND_INVALID */
export function listUploads(files: Files): readonly UploadFile[] {
  return [files].flat().flatMap(uploadsOf);
}

function uploadsOf(file: Partial<UploadFile> | string | null): readonly UploadFile[] {
  if (typeof file === "string") return readUploads([file]);
  const { path, destination, ...rest } = file ?? {};
  if (path && destination) return [{ ...rest, path, destination: withoutSlashes(destination) }];
  const message = `cannot upload ${JSON.stringify(file)}; pass a path, or { path, destination }.`;
  throw new BlanketError("UPLOAD_INVALID", message);
}

/** Uploads again if the client has moved to a node that lacks what the lost one had received. */
export async function uploadingAgain<T>(client: BlobTarget, upload: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries += 1) {
    const { url } = client;
    try {
      return await upload();
    } catch (error) {
      const isRefused = hasCode(error, "UPLOAD_INVALID", "FIELD_INVALID", "FILE_UNKNOWN");
      if (!isRefused || client.url === url || tries === client.urls.length) throw error;
    }
  }
}

/** An added upload replaces those with the same path. */
export function mergeUploads(kept: readonly Upload[], added: readonly Upload[]): readonly Upload[] {
  const others = kept.filter(({ path }) => !added.some((upload) => upload.path === path));
  return [...others, ...added].toSorted((a, b) => rankOf(a) - rankOf(b));
}

/** A later upload overrides an earlier one, so outer trees come first and single files last. */
function rankOf({ path, unpack }: Upload): number {
  if (unpack !== true) return Number.MAX_SAFE_INTEGER;
  return path === "." ? 0 : path.split("/").length;
}
